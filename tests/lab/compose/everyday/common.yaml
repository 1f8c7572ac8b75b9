# The servers of most projects.
services:
  # Answers with its version.
  app:
    image: lab/box
    command: [sh, -c, 'echo $$VERSION >/www/index.html; exec httpd -f -p $${AT:-80} -h /www']
    environment: [VERSION]
    restart: unless-stopped
  # Answers each request with the output of the shell command ANSWER.
  answer:
    image: lab/box
    command: [sh, -c, 'printf "#!/bin/sh\necho\n%s\n" "$$ANSWER" >/www/cgi-bin/a; chmod +x /www/cgi-bin/a;
      exec httpd -f -p $${AT:-80} -h /www']
    restart: unless-stopped
