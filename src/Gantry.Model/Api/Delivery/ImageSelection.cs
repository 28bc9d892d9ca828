namespace Gantry.Model.Api;

/// <summary>An image of the cluster's registry.</summary>
/// <param name="Image">Its name with a tag or a digest, for example <c>gantry.internal/shop/web:1.2</c>.</param>
public sealed record ImageSelection(string Image);
