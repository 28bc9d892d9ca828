# Servers and tokens of the gantry command. Managed with 'gantry context'. Do not share this file: it contains tokens.
current: production
contexts:
  - name: local
    addresses:
      - unix:///run/gantry.sock
  - name: production
    addresses:
      - https://192.0.2.1:4000
    token: gantry-token-42b2azazdflcsobu-ebd89990845addb9b5e3baceb9a0d98fa942c8baaa41c700277e5f268a837e3c.2w2oBGWNqcsRiV5fTITktq24mgxOiDWyNxiM2neHhdBodHRwczovLzE5Mi4wLjIuMTo0MDAw
    ca: |
      -----BEGIN CERTIFICATE-----
      MIIBdTCCARqgAwIBAgIJAMIb4atYNrmIMAoGCCqGSM49BAMCMBwxGjAYBgNVBAMT
      EUdhbnRyeSBjbHVzdGVyIENBMB4XDTI5MTIzMTAwMDAwMFoXDTM5MTIzMDAwMDAw
      MFowHDEaMBgGA1UEAxMRR2FudHJ5IGNsdXN0ZXIgQ0EwWTATBgcqhkjOPQIBBggq
      hkjOPQMBBwNCAATO2bRa6bWOgA484JFyh/KiVKCNDzkd3B9H7oDfdlLUv6cZThYY
      iktLO3LyoXHrrfGK3wsPxJQxqeLGpSF2vSG/o0UwQzASBgNVHRMBAf8ECDAGAQH/
      AgEAMA4GA1UdDwEB/wQEAwIBBjAdBgNVHQ4EFgQU+ShqL8jp10TKL4tt6kiMj8es
      NGQwCgYIKoZIzj0EAwIDSQAwRgIhAItp0BhLp35QjZtQlekSRhslSyTUILESY4vo
      2VZ+YXorAiEAvzBul99MeWr3SFlZiVvrFzPFwnFRyop0TpvX0nmC4wo=
      -----END CERTIFICATE-----
