using Gantry.Manager.Operations;

namespace Gantry.Manager.Features.Users;

/// <summary>A caller that a middleware has already authenticated, by the signature of a webhook or by a JWT.</summary>
internal sealed record AuthenticatedCaller(Caller Caller);
