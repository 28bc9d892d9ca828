namespace Gantry.Wire;

/// <summary>The layers that a sender has of an accepted image. A frame with the image's configuration follows.</summary>
public sealed record ImageLayout(IReadOnlyList<OfferedLayer> Layers);

/// <param name="MediaType">Names the compression in which the whole layer would be sent.</param>
/// <param name="Bytes">The size as the sender stores it.</param>
public sealed record OfferedLayer(string DiffId, string MediaType, long Bytes);
