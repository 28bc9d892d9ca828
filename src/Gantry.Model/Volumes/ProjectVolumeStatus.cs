namespace Gantry.Model.Volumes;

/// <summary>How the volume of a writable relative mount relates to the files of its project.</summary>
/// <param name="Tree">The digest of the files that were last delivered to it; null if none were.</param>
/// <param name="HasData">Whether it differs from what was delivered. No deploy changes it then.</param>
public sealed record ProjectVolumeStatus(string? Tree = null, bool HasData = false);
