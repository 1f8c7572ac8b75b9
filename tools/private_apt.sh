# shellcheck shell=bash
# apt with a state of its own in $DIR/apt, for other suites of Debian: it reads the machine's
# configuration and writes nothing there. Sourced by tools/engines and tools/pinned, which define die.

# private_apt apt-get|apt-cache ARG...
private_apt() {
	local tool=$1
	shift
	"$tool" -qq -o Dir::Etc::SourceList="$DIR/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null \
		-o Dir::State="$DIR/apt" -o Dir::State::status="$DIR/apt/status" \
		-o Dir::Cache="$DIR/apt" -o APT::Sandbox::User=root \
		-o APT::Install-Recommends=false \
		-o APT::Update::Post-Invoke-Success::= -o APT::Update::Error-Mode=any "$@"
}

# private_apt_begin SUITE: gets its lists, from the archive that this machine's apt uses.
private_apt_begin() {
	local uri key=/usr/share/keyrings/debian-archive-keyring.gpg
	# shellcheck disable=SC1091,SC2016 # the machine's file; apt's own variable
	uri=$(. /etc/os-release
		apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' \
			"Release: $VERSION_CODENAME" 'Component: main' | head -1)
	[ -n "$uri" ] || die "apt knows no archive yet (apt-get update)"
	mkdir -p "$DIR/apt/lists/partial" "$DIR/apt/archives/partial"
	: >"$DIR/apt/status"
	{
		echo "deb [signed-by=$key] $uri $1 main"
		[ "$1" != experimental ] || echo "deb [signed-by=$key] $uri sid main"
	} >"$DIR/apt/sources.list"
	private_apt apt-get update
}
