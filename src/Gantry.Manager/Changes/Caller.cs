using System.Collections.ObjectModel;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>Who sent a request, and their access level.</summary>
/// <remarks>
/// <list type="number">
/// <item>A role in a stack only adds to the role in the cluster.</item>
/// <item>A caller who is limited to a <see cref="Stack"/> has no access outside it.</item>
/// <item>Below the role operator, such a caller needs an allow rule for each resource of another stack.</item>
/// </list>
/// </remarks>
/// <param name="Name">The name shown in events and deployments.</param>
internal sealed record Caller(string Name, AccessLevel Access)
{
    /// <summary>The caller's access to individual stacks beyond <see cref="Access"/>. Empty if there is none.</summary>
    public IReadOnlyDictionary<string, AccessLevel> Stacks { get; init; } =
        ReadOnlyDictionary<string, AccessLevel>.Empty;

    /// <summary>
    /// The privileges that the caller may deploy without the role operator, each a <see cref="Privilege.Rule"/>.
    /// </summary>
    public IReadOnlyList<string> AllowRules { get; init; } = [];

    /// <summary>Further rules, which allow only the use of what belongs to other stacks.</summary>
    public IReadOnlyList<string> CrossStackRules { get; init; } = [];

    /// <summary>How a refusal begins. The user of a limited credential may well have the permission.</summary>
    public string Subject => IsLimited ? $"This token of {Name}" : Name;

    /// <summary>The caller's IP address; <c>local</c> for the server's socket.</summary>
    public string? Address { get; init; }

    /// <inheritdoc cref="ClusterEvent.Token"/>
    public string? Token { get; init; }

    public Actor Actor => new(Name, Address) { Token = Token };

    /// <summary>The stack to which <see cref="Access"/> is limited; null for the whole cluster.</summary>
    public string? Stack { get; init; }

    /// <summary>
    /// The credential that authenticated the caller; null for the server's own administrator and for nodes.
    /// </summary>
    public CredentialId? Credential { get; init; }

    /// <summary>Whether the credential was restricted to fewer permissions than its user has.</summary>
    public bool IsLimited { get; init; }

    /// <summary>Whether the request came with a cookie, which browsers also send for other pages.</summary>
    public bool IsBrowser { get; init; }

    /// <summary>The calling node, if the caller is a node.</summary>
    public NodeId? Node { get; init; }

    /// <summary>Fingerprint of the CA that issued the node's certificate, if the caller is a node.</summary>
    public string? Authority { get; init; }

    /// <summary>Identifies the key in the node's certificate, if the caller is a node.</summary>
    public string? KeyHash { get; init; }

    /// <summary>Whether the caller is the git repository of a stack, whose rules are options of its deploy.</summary>
    public bool IsRepository { get; init; }

    /// <summary>Whether the caller is the branch of a preview, which only some allow rules apply to.</summary>
    public bool IsPreview { get; init; }

    /// <summary>The caller with all roles, for a request that names a second stack; null unless it is limited to a <see cref="Stack"/>.</summary>
    public Caller? WithAllRoles { get; init; }

    /// <param name="stack">The stack, or null for the whole cluster.</param>
    public AccessLevel GetAccessLevel(string? stack)
    {
        var isOutsideOwnStack = Stack is not null && stack != Stack;
        if (isOutsideOwnStack)
            return AccessLevel.Self;
        if (stack is not null && Stacks.TryGetValue(stack, out var inStack) && inStack > Access)
            return inStack;
        return Access;
    }

    /// <param name="stack">Null for objects that belong to no stack.</param>
    public bool CanSee(string? stack) => GetAccessLevel(stack) >= AccessLevel.Read;

    /// <summary>
    /// Checks whether the caller may deploy the stack. Ownership comes first, so that a refusal does not describe the
    /// objects of other stacks.
    /// </summary>
    /// <returns>Null if the caller has permission.</returns>
    public StackChangeOutcome.Forbidden? CheckDeploy(Snapshot state, StackSpec stack) =>
        CheckCrossStackAccess(CrossStackReferenceFinder.Find(state, stack))
        ?? CheckHostAccess(StackHostPrivilegeDetector.Detect(state, stack));

    /// <summary>
    /// Checks whether the caller may deploy what needs access to the nodes. Runs before anything is done on their
    /// behalf: no image is resolved for services that they may not run.
    /// </summary>
    /// <param name="privileges">The result of <see cref="StackHostPrivilegeDetector"/>.</param>
    /// <returns>Null if the caller has permission or no special access is needed.</returns>
    public StackChangeOutcome.Forbidden? CheckHostAccess(IEnumerable<Privilege> privileges) =>
        GetDeniedPrivileges(privileges) is { Count: > 0 } denied
            ? new StackChangeOutcome.Forbidden(
                IsPreview
                    ? $"A preview gets no access to the nodes themselves: {Privilege.Format(denied)}. Remove these settings in {StackPreview.FileName}."
                    : $"{Subject} has no permission to deploy stacks that need access to the nodes themselves: {Privilege.Format(denied)}. Remove these settings, or ask a user with the role operator to deploy the stack. {FormatRuleHint(denied)}"
            )
            {
                NextStep = FindRuleStep(denied),
            }
            : null;

    /// <summary>
    /// Checks whether the caller may run commands in, or change, containers that have host access. A shell in such a
    /// container would give the caller the same access.
    /// </summary>
    /// <inheritdoc cref="CheckHostAccess"/>
    public StackChangeOutcome.Forbidden? CheckPrivilegedUse(IEnumerable<Privilege> privileges) =>
        GetDeniedPrivileges(privileges) is { Count: > 0 } denied
            ? new StackChangeOutcome.Forbidden(
                $"{Subject} has no permission to use or change containers and volumes that have access to the nodes themselves: {Privilege.Format(denied)}. Ask a user with the role operator. {FormatRuleHint(denied)}"
            )
            : null;

    /// <summary>
    /// Checks whether a caller with a stack-scoped role may deploy a stack that uses resources of other stacks.
    /// </summary>
    /// <param name="foreign">The result of <see cref="CrossStackReferenceFinder"/>.</param>
    /// <returns>Null if the caller has permission.</returns>
    public StackChangeOutcome.Forbidden? CheckCrossStackAccess(IEnumerable<Privilege> foreign) =>
        Stack is not null
        && GetDeniedPrivileges(foreign.Where(privilege => !privilege.IsAllowedBy(CrossStackRules)))
            is { Count: > 0 } denied
            ? new StackChangeOutcome.Forbidden(
                IsPreview
                    ? $"A preview cannot use what belongs to other stacks: {Privilege.Format(denied)}. Give it its own in {StackPreview.FileName}."
                    : $"{Subject} only has permission to change stack {Stack}, but this deploy uses resources that do not belong to it: {Privilege.Format(denied)}. Remove them, or ask a user with a role in the whole cluster to deploy the stack. {FormatRuleHint(denied)}"
            )
            {
                NextStep = FindRuleStep(denied),
            }
            : null;

    /// <summary>
    /// Checks whether the caller may give an image a name on the nodes: all stacks that use the name would run it.
    /// </summary>
    /// <returns>The reason for refusal, or null if the caller has permission.</returns>
    public string? CheckImageName(string image) =>
        GetDeniedPrivileges([
            Privilege.Create(
                PrivilegeField.ImageName,
                ImageReferenceParser.GetRepository(ImageReferenceParser.ToFamiliarName(image))
            ),
        ])
            is { Count: > 0 } denied
            ? $"The nodes know the image only by its ID, because {Name} has no permission to set the name {image} for all stacks. A deploy from this machine uses it anyway. {FormatRuleHint(denied)}"
            : null;

    private List<Privilege> GetDeniedPrivileges(IEnumerable<Privilege> privileges) =>
        Access < AccessLevel.Operate ? [.. privileges.Where(p => !p.IsAllowedBy(AllowRules))] : [];

    private string FormatRuleHint(List<Privilege> denied) =>
        FindRuleStep(denied)?.ToString()
        ?? $"An operator can allow it by running 'gantry source update' or 'gantry deploy --git' with: {FormatOptions("--allow", denied)}";

    private NextStep? FindRuleStep(List<Privilege> denied) =>
        IsRepository || IsPreview
            ? null
            : new(
                "An administrator can allow it with",
                $"gantry user update {Name} {FormatOptions("--allow-add", denied)}"
            );

    // Quote the values: they come from the caller, and an administrator will paste the hint into a shell.
    private static string FormatOptions(string option, List<Privilege> denied) =>
        string.Join(' ', denied.Select(p => $"{option} {ShellWord.Quote(p.Rule)}").Distinct());
}
