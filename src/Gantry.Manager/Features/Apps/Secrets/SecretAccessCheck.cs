using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Secrets;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Decides who may change a secret or config. A role in a stack is enough for what only that stack uses.</summary>
internal static class SecretAccessCheck
{
    /// <param name="newOwner">The stack that it belongs to if it does not exist yet.</param>
    /// <exception cref="ApiProblemException">The caller may not change it.</exception>
    public static void Require(Snapshot state, SecretKind kind, string name, Caller caller, string? newOwner = null)
    {
        var owner = state.FindSecret(kind, name) is { } existing ? existing.Stack : newOwner;
        var isOwn =
            owner is not null
            && caller.GetAccessLevel(owner) >= AccessLevel.Write
            && CrossStackReferenceFinder.BelongsTo(state, owner, kind, name)
            && !IsShared(state, kind, name, owner);
        if (!isOwn && caller.Access < AccessLevel.Write)
            throw ApiProblemFactory.CreateForbidden(
                $"{caller.Name} can only change what belongs to one of their stacks, and what no other stack uses. The {SecretKindNames.Format(kind)} {name} does not. "
                    + "For a secret of your own, give it `x-gantry: {stored: true}` in the compose file, and set it in the project's folder or with -p STACK."
            );

        // A config may be a script, or decide what a program does, like the environment.
        var privileges = SecretConsumerFinder
            .FindServices(state, kind, name)
            .SelectMany(service => StackHostPrivilegeDetector.Detect(state, service));
        var scoped = isOwn ? caller with { Access = caller.GetAccessLevel(owner) } : caller;
        ApiProblemFactory.ThrowIfForbidden(scoped.CheckPrivilegedUse(privileges));
    }

    private static bool IsShared(Snapshot state, SecretKind kind, string name, string owner)
    {
        var deployed = state
            .Services.Where(service => service.Stack != owner && !service.IsRemoved)
            .Select(service => service.Spec);
        var pending = state
            .Stacks.Where(stack => stack.Name != owner && stack.AppliedRevision != stack.Revision)
            .SelectMany(stack => state.FindStackRevision(stack.Name, stack.Revision)?.Services ?? []);
        return deployed.Concat(pending).Any(service => SecretVersionSelector.IsUsed(service, kind, name));
    }
}
