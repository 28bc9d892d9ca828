using Gantry.Model.Secrets;

namespace Gantry.Worker.StateFiles;

/// <summary>A secret, config or certificate on the disk of a node. It is not encrypted.</summary>
internal sealed record SavedSecret(SavedSecretKey Key, byte[] Bytes);

/// <summary>Identifies a saved value.</summary>
/// <param name="Fingerprint">Tells it from a value that was removed and created again, and so has the same version.</param>
internal sealed record SavedSecretKey(SecretKind Kind, string Name, int Version, string? Fingerprint);
