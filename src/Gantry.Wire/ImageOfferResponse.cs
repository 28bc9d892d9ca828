namespace Gantry.Wire;

/// <summary>The receiver's response to an offer.</summary>
/// <param name="IsKnown">The receiver has the whole image: nothing is sent.</param>
public sealed record ImageOfferResponse(bool IsKnown = false);
