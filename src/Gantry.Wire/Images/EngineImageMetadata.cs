namespace Gantry.Wire.Images;

/// <summary>An engine's local data about an image, which is not part of the image.</summary>
/// <param name="LastTagTime">
/// When the image was last tagged there. Engines with graph drivers do not update it on a pull: it is year 1 then.
/// </param>
public sealed record EngineImageMetadata(DateTimeOffset? LastTagTime);
