using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources.Previews;

/// <summary>Makes the previews of a source match its branches. The source of each preview then deploys it. Pure. See decision 0092.</summary>
internal static class PreviewReconciler
{
    private const int MaxShownProblems = 5;

    /// <returns>The source, with what it has seen.</returns>
    public static GitSource Apply(ChangeContext context, GitSource parent, PreviewBranches branches)
    {
        var tx = context.Tx;
        var pushed = branches
            .Commits.Keys.Where(branches.MayHavePreview)
            .Where(branch => parent.SeenBranches?.GetValueOrDefault(branch) != branches.Commits[branch])
            .ToList();
        UpdateExisting(context, parent, branches, pushed);

        List<string> problems = [];
        foreach (var branch in pushed.ToList().TakeWhile(_ => !tx.IsFull))
        {
            var preview = PreviewNames.Create(parent.Stack, branch, parent.Settings.Previews!.Domain);
            if (FindObstacle(tx.State, parent, PreviewNames.GetStackName(preview)) is { } obstacle)
            {
                problems.Add($"Branch {branch} has no preview yet: {obstacle}");
                continue;
            }

            Create(context, parent, preview);
            pushed.Remove(branch);
        }

        // What is unchanged stays the same object, so that a poll without news writes nothing.
        var seen = branches.Commits.ExceptBy(pushed, branch => branch.Key).ToDictionary();
        var isUnchanged = parent.SeenBranches?.ToHashSet().SetEquals(seen) is true;
        return parent with
        {
            // A removed preview has left its pending commits there.
            Reporting = tx.State.FindByName<GitSource>(parent.Stack)?.Reporting,
            SeenBranches = isUnchanged ? parent.SeenBranches : seen,
            PreviewProblem = problems is [] ? null : string.Join('\n', problems.Take(MaxShownProblems)),
        };
    }

    /// <summary>Lists the previews whose parent was removed, follows no repository, or has turned previews off.</summary>
    public static IEnumerable<Stack> ListOrphans(Snapshot state) =>
        state.Stacks.Where(stack =>
            stack is { IsRemoved: false, Preview: { } preview }
            && state.FindByName<GitSource>(preview.Parent)?.Settings.Previews is null
        );

    /// <param name="reason">Follows "because".</param>
    public static void Remove(ChangeContext context, Stack stack, string reason)
    {
        context.RemoveStack(stack, volumes: true);
        context.RecordEvent(
            SourceEventType.PreviewRemoved,
            $"The preview {stack.Name} of branch {stack.Preview!.Branch} is removed with its data, because {reason}.",
            stack.Preview.Parent
        );
    }

    /// <summary>Returns the source of a preview with all that it takes from its parent.</summary>
    public static GitSource Inherit(GitSource source, GitSource parent, string branch) =>
        source with
        {
            Settings = parent.Settings with
            {
                Ref = branch,
                EnvFiles = null,
                KeepsServices = false,
                AllowRules = parent.Settings.AllowRules?.Where(SourceAccess.IsForPreviews).ToList(),
                Previews = null,
            },
            PinnedRef = GitClient.BranchPrefix + branch,
            SealedCredentials = parent.SealedCredentials,
            HostKey = parent.HostKey,
            Owner = parent.Owner,
            IsOwnerRemoved = parent.IsOwnerRemoved,
            Reporting = InheritReporting(source.Reporting, parent.Reporting),
        };

    /// <param name="pushed">Loses the branches that have a preview.</param>
    private static void UpdateExisting(
        ChangeContext context,
        GitSource parent,
        PreviewBranches branches,
        List<string> pushed
    )
    {
        foreach (var stack in context.Tx.State.GetPreviews(parent.Stack).ToList().TakeWhile(_ => !context.Tx.IsFull))
        {
            var (branch, source) = (stack.Preview!.Branch, context.Tx.State.FindByName<GitSource>(stack.Name));
            if (source is null)
                Remove(context, stack, "it was deployed by hand during its removal");
            else if (!branches.MayHavePreview(branch))
                Remove(context, stack, "its branch was deleted, or no longer matches");
            else if (pushed.Remove(branch))
                Update(context, parent, stack, source.RequestPoll() with { PushedAt = context.Now });
            else if (context.Now - source.PushedAt >= PreviewSettings.MaxIdleTime)
                Remove(context, stack, $"its branch has had no push for {PreviewSettings.MaxIdleTime.Days} days");
            else
                Update(context, parent, stack, source);
        }
    }

    // A preview posts to the same server as its parent, and keeps its own record of what it has posted.
    private static CommitStatusReporting? InheritReporting(CommitStatusReporting? own, CommitStatusReporting? parent)
    {
        if (parent is null)
            return null;
        if (own?.RepositoryUrl == parent.RepositoryUrl)
            return own;
        return parent with { Posted = null, PendingCommits = null, PreviewStatuses = null, Problem = null };
    }

    // Removal deletes all that has the name of the stack, so a preview must find none of it.
    private static string? FindObstacle(Snapshot state, GitSource parent, string name)
    {
        var limit = parent.Settings.Previews!.Limit ?? PreviewSettings.DefaultLimit;
        if (state.FindStack(name) is { IsRemoved: true })
            return $"its last one, {name}, is still being removed.";
        if (state.FindStack(name) is not null || HasLeftovers(state, name))
            return $"a stack with its name, {name}, exists or has left data. Remove that, or rename the branch.";
        if (
            state.Nodes.Where(node => node.TakesTasks).ToList() is [_, ..] nodes
            && nodes.TrueForAll(DiskBudget.Background.IsUsedUp)
        )
            return "the disks are nearly full. See: gantry conditions";
        return state.GetPreviews(parent.Stack).Count() >= limit
            ? $"the limit is {limit}. Delete a branch, or remove a preview with 'gantry stack rm'."
            : null;
    }

    private static bool HasLeftovers(Snapshot state, string stack) =>
        state.FindByName<StackEnvironment>(stack) is not null
        || state.Secrets.Any(secret => secret.Stack == stack)
        || state.Nodes.Any(node => node.MadeVolumes?.Any(volume => volume.Stack == stack) is true);

    private static void Create(ChangeContext context, GitSource parent, StackPreview preview)
    {
        var (name, now) = (PreviewNames.GetStackName(preview), context.Now);
        context.Tx.Put(new Stack(name, 0, 0, now, now, context.Actor.Name) { Preview = preview });
        var source = new GitSource(name, parent.Settings, []) { PushedAt = now, UpdatedAt = now };
        context.Tx.Put(Inherit(source, parent, preview.Branch));
        context.RecordEvent(
            SourceEventType.PreviewCreated,
            $"Branch {preview.Branch} has the preview {name}, at {preview.GetHost()}.",
            parent.Stack
        );
    }

    private static void Update(ChangeContext context, GitSource parent, Stack stack, GitSource source)
    {
        var preview = stack.Preview! with { Domain = parent.Settings.Previews!.Domain };
        var next = Inherit(source, parent, preview.Branch);
        var isSame = preview == stack.Preview && ToJson(source.Settings) == ToJson(next.Settings);
        context.Tx.Put(stack with { Preview = preview });
        context.Tx.Put(isSame ? next with { Settings = source.Settings } : next.RequestReread(context.Now));
    }

    private static string ToJson(GitSettings settings) =>
        JsonSerializer.Serialize(settings, ApiJsonContext.Default.GitSettings);
}
