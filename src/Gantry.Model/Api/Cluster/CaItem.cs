namespace Gantry.Model.Api;

/// <summary>The cluster's CA, which nodes and clients use to verify managers, and managers to verify nodes.</summary>
/// <param name="Fingerprint">SHA-256 of the current signing certificate, hexadecimal: contained in join tokens.</param>
/// <param name="Rotation">Null when it is not being replaced.</param>
public sealed record CaItem(string Fingerprint, DateTimeOffset ValidUntil, CaRotationItem? Rotation);

/// <summary>The progress of a CA rotation.</summary>
/// <param name="Before">Fingerprint of the CA that is being replaced but still accepted.</param>
/// <param name="Following">How many nodes use a certificate of the new CA.</param>
/// <param name="Missing">Nodes that do not yet: the rotation ends when there are none.</param>
public sealed record CaRotationItem(
    string Before,
    DateTimeOffset BeganAt,
    string Actor,
    bool IsFinishing,
    int Following,
    IReadOnlyList<CaRotationPendingNode> Missing
);
