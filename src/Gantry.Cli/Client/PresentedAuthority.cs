namespace Gantry.Cli.Client;

/// <summary>The CA that has signed a server's certificate, as that server returns it.</summary>
/// <param name="Proof">See <see cref="Model.Users.ClusterLocator.ProofHeader"/>; null if the server sent none.</param>
internal sealed record PresentedAuthority(string Pem, string Fingerprint, string? Proof);
