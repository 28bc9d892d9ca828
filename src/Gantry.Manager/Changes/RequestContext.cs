using Gantry.Model.Events;
using Gantry.Model.ProjectFiles;

namespace Gantry.Manager.Changes;

/// <summary>Who asks for a change, and whether it is only to be tried.</summary>
/// <param name="IsDryRun">The operation runs its checks and returns its result, but commits nothing.</param>
internal sealed record RequestContext(Caller Caller, bool IsDryRun = false)
{
    /// <summary>For a change that needs no role, such as that of a login.</summary>
    public RequestContext(Actor actor)
        : this(new Caller(actor.Name, AccessLevel.Self) { Address = actor.Address }) { }

    /// <summary>Whether this is a dry run that describes the change to a person. It refuses all that the change would.</summary>
    public bool IsReview { get; init; }

    /// <summary>Whether no person sees the warnings, as after a push to a repository.</summary>
    public bool IsUnattended { get; init; }

    /// <summary>The names of the dangers that the caller accepts.</summary>
    public IReadOnlyList<string> AcceptedDangers { get; init; } = [];

    /// <summary>The kinds of dangers that the caller accepts for any volume.</summary>
    public IReadOnlyList<string> AcceptedKinds { get; init; } = [];

    /// <summary>The caller's answers to conflicts in writable relative mounts.</summary>
    public IReadOnlyList<FileAnswer> FileAnswers { get; init; } = [];

    /// <summary>Who the events name. It stays when <see cref="Caller"/> is replaced, to act with fewer rights.</summary>
    public Actor Actor { get; } = Caller.Actor;
}
