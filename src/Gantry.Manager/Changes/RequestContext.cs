using Gantry.Model.Events;

namespace Gantry.Manager.Changes;

/// <summary>Who asks for a change, and whether it is only to be tried.</summary>
/// <param name="IsDryRun">The operation runs its checks and returns its result, but commits nothing.</param>
internal sealed record RequestContext(Caller Caller, bool IsDryRun = false)
{
    /// <summary>For a change that needs no role, such as that of a login.</summary>
    public RequestContext(Actor actor)
        : this(new Caller(actor.Name, AccessLevel.Self) { Address = actor.Address }) { }

    public Actor Actor => Caller.Actor;
}
