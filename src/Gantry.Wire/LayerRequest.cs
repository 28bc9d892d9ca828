namespace Gantry.Wire;

/// <summary>Asks the sender of an image for one layer, which it sends through a <see cref="ChunkedStreamWriter"/>.</summary>
/// <param name="DiffId">Null if the receiver needs nothing more.</param>
public sealed record LayerRequest(string? DiffId = null)
{
    /// <summary>Asks for a <see cref="Images.LayerDelta"/>, compressed with zstd, instead of the whole layer.</summary>
    public bool IsDelta { get; init; }

    /// <summary>A frame with the hashes of the receiver's chunks follows. They also apply to later requests.</summary>
    public bool HasHashes { get; init; }

    /// <summary>The sum of <see cref="OfferedLayer.Bytes"/> of this layer and those that will be asked for.</summary>
    public long RemainingBytes { get; init; }
}
