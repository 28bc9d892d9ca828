using Gantry.Manager.Changes;

namespace Gantry.Manager.Features.Users;

/// <summary>A caller that a middleware has already authenticated, by the signature of a webhook or by a JWT.</summary>
/// <param name="HasLostAccess">Asked repeatedly while the request is open, which ends once the answer is true.</param>
internal sealed record AuthenticatedCaller(Caller Caller, Func<bool>? HasLostAccess = null);
