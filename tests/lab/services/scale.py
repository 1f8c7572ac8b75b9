"""The server, the clients and the chart of test_autoscale.sh.

    scale.py serve                      answers at port 80, after 10 ms of work for each request
    scale.py ask SECONDS RATE SWARMBOX  sends RATE requests a second to port 8080. Prints a sample
                                        every 5 s: requests a second, answers a second, replicas
    scale.py draw                       reads samples, and prints them as SVG
"""
import socket
import subprocess
import sys
import threading
import time

WORK_S = 0.010
PATIENCE_S = 1
SAMPLE_S = 5
LEFT, WIDTH, HEIGHT = 50, 780, 150      # of a panel


def serve():
    listener = socket.create_server(("", 80), backlog=4)
    while True:
        done = time.process_time() + WORK_S
        try:
            with listener.accept()[0] as client:
                client.recv(4096)
                while time.process_time() < done:
                    pass
                client.sendall(b"HTTP/1.0 200 OK\r\n\r\nok\n")
        except OSError:
            pass


def fetch(answers):
    try:
        with socket.create_connection(("127.0.0.1", 8080), PATIENCE_S) as s:
            s.sendall(b"GET / HTTP/1.0\r\n\r\n")
            answers.append(b" 200 " in s.recv(4096))
    except OSError:
        pass


def ask(seconds, rate, swarmbox):
    answers, rate, due = [], int(rate), time.monotonic()
    for _ in range(int(seconds) // SAMPLE_S):
        before = sum(answers)
        for _ in range(rate * SAMPLE_S):
            threading.Thread(target=fetch, args=(answers,)).start()
            due += 1 / rate
            time.sleep(max(0, due - time.monotonic()))
        replicas = subprocess.check_output(
            [swarmbox, "service", "inspect", "-f", "{{.Spec.Mode.Replicated.Replicas}}", "web"])
        print(rate, (sum(answers) - before) / SAMPLE_S, int(replicas))


def panel(bottom, step, lines):
    """lines: name, colour, width and values of each."""
    top = (int(max(max(line[3]) for line in lines)) // step + 1) * step
    for tick in range(0, top + 1, step):
        y = bottom - HEIGHT * tick / top
        print(f'<path d="M{LEFT} {y:.0f} h{WIDTH}" stroke="#e4e4e4"/>'
              f'<text x="{LEFT - 8}" y="{y + 4:.0f}" text-anchor="end">{tick}</text>')
    for i, (name, colour, width, values) in enumerate(lines):
        heights = [bottom - HEIGHT * value / top for value in values]
        steps = "".join(f"V{y:.1f}h{WIDTH / len(values):.2f}" for y in heights)
        print(f'<path d="M{LEFT} {heights[0]:.1f}{steps}" fill="none" stroke="{colour}" '
              f'stroke-width="{width}"/><text x="{LEFT + 170 * i}" y="{bottom - HEIGHT - 10}" '
              f'fill="{colour}" font-weight="bold">{name}</text>')


def draw():
    requests, answers, replicas = zip(*(map(float, line.split()) for line in sys.stdin))
    print('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 860 420" font-family="sans-serif" '
          'font-size="13" fill="#444"><rect width="860" height="420" fill="#fff"/>')
    panel(185, 5, [("requests a second", "#e39b3c", 5, requests),
                   ("answers a second", "#1b6e3a", 2, answers)])
    panel(385, 1, [("replicas", "#1565c0", 3, replicas)])
    for i in range(0, len(requests), 60 // SAMPLE_S):
        print(f'<text x="{LEFT + WIDTH * i / len(requests):.0f}" y="407" text-anchor="middle">'
              f'{i * SAMPLE_S // 60} min</text>')
    print("</svg>")


{"serve": serve, "ask": ask, "draw": draw}[sys.argv[1]](*sys.argv[2:])
