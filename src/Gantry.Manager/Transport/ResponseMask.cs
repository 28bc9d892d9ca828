namespace Gantry.Manager.Transport;

/// <summary>The feature of a request whose response is masked, for a route that must not act on what its caller cannot see.</summary>
/// <param name="Find">Returns what turns a message of this stack into the text that the caller gets; null if nothing is hidden.</param>
internal sealed record ResponseMask(Func<string, Func<string, string>?> Find);
