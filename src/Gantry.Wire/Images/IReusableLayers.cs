namespace Gantry.Wire.Images;

/// <summary>What an engine or the registry has that spares sending an image whole. The sender learns of all of it.</summary>
public interface IReusableLayers
{
    /// <summary>Lists layers of the new image that need not be sent.</summary>
    Task<IReadOnlyList<ImageLayer>> ListKnownAsync(ImageParts image, CancellationToken ct);

    /// <summary>Lists the layers of the previous image, from whose chunks changed layers are rebuilt.</summary>
    Task<IReadOnlyCollection<ImageLayer>> ListPreviousAsync(CancellationToken ct);
}
