using Gantry.Manager.Changes;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>A caller without a stored credential: one with the signature of a webhook, a JWT, or the admin token.</summary>
/// <param name="HasLostAccess">Asked repeatedly while the request is open, which ends once the answer is true.</param>
internal sealed record AuthenticatedCaller(Caller Caller, Func<bool>? HasLostAccess = null);
