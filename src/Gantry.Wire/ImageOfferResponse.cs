namespace Gantry.Wire;

/// <summary>The receiver's response to an offer.</summary>
/// <param name="KnownLayers">How many of the first layers it has, which need not be sent.</param>
public sealed record ImageOfferResponse(int KnownLayers)
{
    /// <summary>The receiver has the whole image: nothing is sent.</summary>
    public bool IsKnown { get; init; }
}
