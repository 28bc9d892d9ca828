using System.Collections.ObjectModel;
using System.Text.RegularExpressions;
using Gantry.Compose.Interpolation;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Manager.Features.Stacks;

/// <summary>Changes the stored variables of a stack, and deploys its stored files with them. See decision 0081.</summary>
internal sealed partial class ChangeVariablesOperation(
    ControlOperationExecutor executor,
    DataKeyCipher cipher,
    DeployStackOperation deploy
)
{
    private const int MaxTotalLength = 256 << 10;

    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        ChangeVariablesRequest change,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        if (change.EnvFile is { } text)
        {
            var import = DotenvImport.Parse(".env", text);
            if (import.Problems is [_, ..])
                return executor.Refuse(StackChangeOutcome.Rejected.FromProblems([.. import.Problems]), call);
            change = change with { Set = Apply(new(change.Set), import.Variables) };
        }

        var state = executor.State;
        var report = change.ForPreviews
            ? await executor.RunAsync(context => ChangeForPreviews(context, name, change), call, ct)
            : await ChangeAsync(name, change, condition, call, ct);
        if (report.Outcome.IsRefusal)
            return report;

        var before = cipher.OpenVariables(state, change.ForPreviews ? StackPreview.GetEnvironmentName(name) : name);
        return report with
        {
            Warnings = [.. report.Warnings, .. OldValueFinder.FindWarnings(before, Apply(change, before))],
        };
    }

    // Their sources deploy the previews again.
    private StackChangeOutcome ChangeForPreviews(ChangeContext context, string name, ChangeVariablesRequest change)
    {
        var state = context.Tx.State;
        if (state.FindStack(name) is not { IsRemoved: false, Preview: null })
            return new StackChangeOutcome.NotFound(
                $"There is no stack '{name}' that can have previews. Name their parent."
            );

        var before = cipher.OpenVariables(state, StackPreview.GetEnvironmentName(name));
        if ((Validate(change, before) ?? ValidateSize(Apply(change, before))) is { } problem)
            return new StackChangeOutcome.Rejected(problem);

        context.StoreVariables(cipher, name, Apply(change, before), forPreviews: true);
        context.RereadPreviews(name);
        return new StackChangeOutcome.Unchanged(name);
    }

    private async ValueTask<StackChangeReport> ChangeAsync(
        string name,
        ChangeVariablesRequest change,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var state = executor.State;
        var before = cipher.OpenVariables(state, name);
        if ((StackAdmissionChecks.ValidateName(name) ?? Validate(change, before)) is { } invalid)
            return executor.Refuse(new StackChangeOutcome.Rejected(invalid), call);

        var edit = new Edit(name, change, state, Apply(change, before));
        var bundle =
            state.FindStack(name) is { IsRemoved: false } && state.FindNewestRevision(name) is { } revision
                ? cipher.OpenBundle(revision)
                : null;
        if ((ValidateSize(edit.After) ?? FindProblem(edit, bundle, before)) is { } problem)
            return executor.Refuse(new StackChangeOutcome.Rejected(problem), call);
        if (bundle is null)
            return await StoreOnlyAsync(
                edit,
                $"Stack {name} is not deployed yet. Its first deploy will use the variables.",
                call,
                ct
            );

        var request = new DeployRequest(bundle, Message: $"Change of {FormatNames(change)}") { KeepsFiles = true };
        var extension = CreateExtension(edit);
        if (!state.FindStack(name)!.IsStopped)
            return WithBuildNote(
                WithFallbackNote(await deploy.RunAsync(name, request, condition, call, extension, ct), change, bundle),
                edit
            );

        // The caller must be allowed to deploy the result, although a later deploy does that.
        var check = await deploy.RunAsync(name, request, condition, call with { IsDryRun = true }, extension, ct);
        return check.Outcome.IsRefusal
            ? executor.Refuse(check.Outcome, call)
            : await StoreOnlyAsync(
                edit,
                $"Stack {name} is stopped. Its next deploy will use the variables, but 'start' will not.",
                call,
                ct
            );
    }

    private static StackChangeReport WithFallbackNote(
        StackChangeReport report,
        ChangeVariablesRequest change,
        Bundle bundle
    )
    {
        var local = LocalVariableRules
            .ListSupplied(bundle)
            .Intersect(change.Remove ?? [])
            .Order(StringComparer.Ordinal)
            .ToList();
        if (local.Count == 0 || report.Outcome.IsRefusal)
            return report;
        var note =
            $"Without a stored value, {string.Join(", ", local)} will have that from the .env of the last deploy.";
        return report with { Outcome = report.Outcome.WithWarnings([new("local_variable", [note])]) };
    }

    private StackChangeReport WithBuildNote(StackChangeReport report, Edit edit)
    {
        if (report.Outcome.IsRefusal || ListOutdatedBuilds(edit, executor.State) is not [_, ..] services)
            return report;

        var remedy = executor.State.FindByName<GitSource>(edit.Stack) switch
        {
            null => "Build it again with 'gantry up' in the project's folder.",
            { IsPaused: true } => $"Build it again with: gantry source sync {edit.Stack}",
            _ => $"The cluster builds it again now. See: gantry source inspect {edit.Stack}",
        };
        return report with
        {
            Warnings =
            [
                .. report.Warnings,
                $"The image of {string.Join(", ", services)} still has the old values. {remedy}",
            ],
        };
    }

    /// <summary>Lists the services whose built image stays, although the variables have changed their <c>build</c> section.</summary>
    private static List<string> ListOutdatedBuilds(Edit edit, Snapshot after) =>
        [
            .. from next in after.FindNewestRevision(edit.Stack)?.Services ?? []
            join last in edit.Base.FindNewestRevision(edit.Stack)!.Services on next.Name equals last.Name
            where
                next is { Build: not null, Container.BuiltImage: not null }
                && last.Build is not null
                && !PreDeployJob.Matches(next)
            where JsonWithoutDefaults.Write(next.Build) != JsonWithoutDefaults.Write(last.Build)
            select next.Name,
        ];

    private DeployExtension CreateExtension(Edit edit) =>
        new()
        {
            // A value that the last deploy took from its shell must not hide the one that is set now.
            ChangeBundle = files =>
                files with
                {
                    StoredVariables = edit.After.Count == 0 ? null : edit.After,
                    OverridingVariables = files.OverridingVariables?.Except(edit.Change.Set?.Keys ?? []).ToList(),
                },
            BeforeCommit = context => FindConflict(edit, context.Tx.State),
            AfterCommit = (context, _) =>
            {
                context.StoreVariables(cipher, edit.Stack, edit.After);
                var before = edit.Base.FindStack(edit.Stack)!;
                context.Tx.AdvanceSource(before);
                if (
                    ListOutdatedBuilds(edit, context.Tx.State) is [_, ..]
                    && context.Tx.State.FindByName<GitSource>(edit.Stack) is { } source
                )
                    context.Tx.Put(source.RequestReread(context.Now));

                // Unlike a deploy, a change of variables starts no service that a user has stopped.
                if (before.StoppedServices is [_, ..] stopped)
                    context.Tx.Put(context.Tx.State.FindStack(edit.Stack)! with { StoppedServices = stopped });
            },
        };

    private ValueTask<StackChangeReport> StoreOnlyAsync(
        Edit edit,
        string note,
        RequestContext call,
        CancellationToken ct
    ) =>
        executor.RunAsync(
            context =>
            {
                if (FindConflict(edit, context.Tx.State) is { } conflict)
                    return conflict;
                context.StoreVariables(cipher, edit.Stack, edit.After);
                return new StackChangeOutcome.Unchanged(edit.Stack, note);
            },
            call,
            ct
        );

    private static Dictionary<string, string> Apply(
        ChangeVariablesRequest change,
        IReadOnlyDictionary<string, string> before
    ) =>
        (change.Set ?? before)
            .UnionBy(before, variable => variable.Key)
            .ExceptBy(change.Remove ?? [], variable => variable.Key)
            .ToDictionary();

    private static StackChangeOutcome.Conflict? FindConflict(Edit edit, Snapshot now)
    {
        var name = edit.Stack;
        var isSame =
            now.GetEnvironment(name).Version == edit.Base.GetEnvironment(name).Version
            && now.FindStack(name)?.Revision == edit.Base.FindStack(name)?.Revision;
        return isSame ? null : new($"Stack '{name}' or its variables were changed meanwhile. Try again.");
    }

    private static string? ValidateSize(Dictionary<string, string> variables) =>
        variables.Sum(variable => variable.Key.Length + variable.Value.Length) > MaxTotalLength
            ? $"The variables of a stack may have {MaxTotalLength >> 10} kB together. Store large values as secrets or configs."
            : null;

    private static string FormatNames(ChangeVariablesRequest change)
    {
        List<string> names = [.. change.Set?.Keys ?? [], .. change.Remove ?? []];
        return names.Count <= 5 ? string.Join(", ", names) : $"{names.Count} variables";
    }

    // A message never quotes an invalid name, which is often a misplaced value.
    private static string? Validate(ChangeVariablesRequest change, Dictionary<string, string> stored)
    {
        var set = change.Set ?? ReadOnlyDictionary<string, string>.Empty;
        if (set.Count == 0 && change.Remove is null or [])
            return "Name at least one variable to set or to remove.";
        if (set.Keys.Concat(change.Remove ?? []).Any(name => name is null || !NameRegex().IsMatch(name)))
            return "The name of a variable may have up to 128 letters, digits, '_', '.' and '-', and must not begin with a digit.";
        if (set.Keys.FirstOrDefault(name => name.StartsWith("COMPOSE_", StringComparison.Ordinal)) is { } local)
            return $"{local} cannot be stored, because it says how a client reads the files. Keep it in .env or in the shell.";
        if (set.FirstOrDefault(variable => variable.Value?.Contains('\0') is not false).Key is { } invalid)
            return $"The value of {invalid} must be a text without a null character.";
        return change.Remove?.FirstOrDefault(name => !stored.ContainsKey(name)) is { } unknown
            ? $"Variable {unknown} is not stored. List the stored ones with 'gantry env ls'."
            : null;
    }

    /// <param name="bundle">The files of the newest revision; null if the stack is not deployed.</param>
    private static string? FindProblem(Edit edit, Bundle? bundle, Dictionary<string, string> before)
    {
        if (bundle is null)
            return null;
        var stack = edit.Base.FindStack(edit.Stack)!;
        var changed = StoredVariableExtensions.ListDifferences(before, edit.After);
        if (stack.Origin.IsGenerated)
            return $"Stack '{stack.Name}' has no compose file. Change its environment with 'gantry service update --env-add'.";
        foreach (
            var (derived, references) in bundle.DerivedVariables
                ?? ReadOnlyDictionary<string, IReadOnlyList<string>>.Empty
        )
        {
            if (!edit.After.ContainsKey(derived) && references.Intersect(changed).FirstOrDefault() is { } used)
                return $"{derived} is made from {used} in the project's .env, which the cluster does not have, so it would keep its old value. Set {derived} in the same command, or build it in the compose file instead.";
        }

        return null;
    }

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_.-]{0,127}\z")]
    private static partial Regex NameRegex();

    /// <param name="Base">The state that the change was checked against.</param>
    /// <param name="After">All variables with the change applied.</param>
    private sealed record Edit(
        string Stack,
        ChangeVariablesRequest Change,
        Snapshot Base,
        Dictionary<string, string> After
    );
}
