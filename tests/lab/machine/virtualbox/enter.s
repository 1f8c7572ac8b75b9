# Takes the place of the kernel's decompressor, which would run for minutes in VirtualBox's emulator.
# The boot loader puts this code at 1 MiB, and the kernel behind it at 16 MiB. %esi is for the kernel.
	.globl	_start
	.code32
_start:	lgdt	segments_at
	mov	$0x20, %eax		# PAE
	mov	%eax, %cr4
	mov	$pages, %eax
	mov	%eax, %cr3
	mov	$0xc0000080, %ecx	# EFER
	rdmsr
	bts	$8, %eax		# long mode
	wrmsr
	mov	$0x80000001, %eax	# paging
	mov	%eax, %cr0
	ljmp	$0x10, $0x1000000

segments:
	.quad	0, 0, 0x00af9a000000ffff, 0x00cf92000000ffff
segments_at:
	.word	31
	.long	segments

# Three levels of tables map the first GiB to itself.
	.balign	4096, 0
pages:	.quad	pages + 0x1003
	.balign	4096, 0
	.quad	pages + 0x2003
	.balign	4096, 0
	page = 0
	.rept	512
	.quad	page << 21 | 0x83
	page = page + 1
	.endr
