services:
  short:
    image: a
    ports:
      - 9000
      - "8081:81"
      - 8080:80/udp
      - "7000-7002:80-82/udp"
      - "6000-6001:60"
      - "127.0.0.1:4000:40"
      - "[::]:4001:41"
      - "0.0.0.0:4002:42"
      - "8080:80/TCP"
  chosen:
    image: a
    ports:
      - "5000-5001"
      - "127.0.0.1::43"
  long:
    image: b
    ports:
      - target: 80
        published: 3000
        protocol: sctp
        mode: host
      - target: 81
      - target: 82
        published: 3000
