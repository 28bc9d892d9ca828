namespace Gantry.Wire;

/// <summary>A node's request for its next certificate, authenticated by its current one.</summary>
/// <param name="SigningRequest">PKCS#10 in PEM, for the same key: the key identifies the node.</param>
public sealed record CertificateRenewalRequest(string SigningRequest);
