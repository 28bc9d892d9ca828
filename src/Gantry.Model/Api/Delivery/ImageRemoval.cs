namespace Gantry.Model.Api;

/// <summary>The result of removing a name from the cluster's registry.</summary>
/// <param name="Image">The name that was removed, with the host <c>gantry.internal</c>.</param>
/// <param name="IsDeleted">False if only the tag was removed, because something else needs the image.</param>
public sealed record ImageRemoval(string Image, bool IsDeleted);
