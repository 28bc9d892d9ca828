namespace Gantry.Model.Provisioning;

/// <summary>The K3s binary to install.</summary>
/// <param name="Version">For example <c>v1.34.3+k3s1</c>. The binary must report it.</param>
/// <param name="Checksums">SHA-256, hexadecimal; one for each architecture of the nodes.</param>
/// <param name="Source">An HTTP or HTTPS URL, or an absolute path on each node. Null: the K3s release page.</param>
public sealed record K3sRelease(string Version, IReadOnlyList<string> Checksums, string? Source = null);
