using System.Collections.ObjectModel;
using System.Text.RegularExpressions;
using Gantry.Compose.Interpolation;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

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
            change = change with { Set = VariableChanges.Apply(new(change.Set), import.Variables) };
        }

        var state = executor.State;
        var report = change.ForPreviews
            ? await executor.RunAsync(context => ChangeForPreviews(context, name, change), call, ct)
            : await ChangeAsync(name, change, condition, call, ct);
        if (report.Outcome.IsRefusal)
            return report;
        if (change.ForPreviews)
            report = report.Announce(ReviewPreviews(state, name));

        var before = cipher.OpenVariables(state, change.ForPreviews ? StackPreview.GetEnvironmentName(name) : name);
        return report.Announce(Review(name, change)) with
        {
            Warnings =
            [
                .. report.Warnings,
                .. OldValueFinder.FindWarnings(before, VariableChanges.Apply(change, before)),
            ],
        };
    }

    private static ChangeReview Review(string stack, ChangeVariablesRequest change)
    {
        var owner = change.ForPreviews ? $"the previews of {stack}" : stack;
        string?[] effects =
        [
            Wording.Enumerate($"These variables of {owner} are deleted", change.Remove ?? []),
            Wording.Enumerate($"These variables of {owner} are stored", [.. change.Set?.Keys ?? []]),
        ];
        return change.Remove is [_, ..] ? ChangeReview.Disruptive(effects) : ChangeReview.Harmless(effects);
    }

    private static ChangeReview ReviewPreviews(Snapshot state, string stack) =>
        state.GetPreviews(stack).Select(preview => preview.Name).ToList() is [_, ..] previews
            ? ChangeReview.Disruptive(Wording.Describe(previews, "is deployed again", "are deployed again"))
            : ChangeReview.Harmless();

    // Their sources deploy the previews again.
    private StackChangeOutcome ChangeForPreviews(ChangeContext context, string name, ChangeVariablesRequest change)
    {
        var state = context.Tx.State;
        if (state.FindStack(name) is not { IsRemoved: false, Preview: null })
            return new StackChangeOutcome.NotFound(
                $"There is no stack '{name}' that can have previews. Name their parent."
            );

        var before = cipher.OpenVariables(state, StackPreview.GetEnvironmentName(name));
        if (FindRefusal(name, change, [.. before.Keys]) is { } refusal)
            return refusal;
        if (ValidateSize(VariableChanges.Apply(change, before)) is { } problem)
            return new StackChangeOutcome.Rejected(problem);

        context.StoreVariables(cipher, name, VariableChanges.Apply(change, before), forPreviews: true);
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
        var before = cipher.OpenAppliedVariables(state, name);
        if (StackAdmissionChecks.ValidateName(name) is { } invalid)
            return executor.Refuse(new StackChangeOutcome.Rejected(invalid), call);
        if (
            (
                FindRefusal(name, change, [.. before.Keys, .. state.GetEnvironment(name).NotApplied ?? []])
                ?? RefuseIfGenerated(state, name)
            ) is
            { } refusal
        )
            return executor.Refuse(refusal, call);

        var revision = state.FindRunningRevision(name);
        var bundle = revision is null ? null : cipher.OpenBundle(revision);
        var after = VariableChanges.Apply(change, before);
        if ((ValidateSize(after) ?? FindProblem(bundle, before, after)) is { } problem)
            return executor.Refuse(new StackChangeOutcome.Rejected(problem), call);
        if (revision is null)
            return await executor.RunAsync(context => StoreForFirstDeploy(context, name, change), call, ct);

        var request = new DeployRequest(bundle!, Message: $"Change of {FormatNames(change)}") { KeepsFiles = true };
        var report = await deploy.RunAsync(
            name,
            new DeployInput(request, new DeployCause.VariableChange(revision, change)),
            condition,
            call,
            ct
        );
        return WithFallbackNote(report, change, bundle!);
    }

    private StackChangeOutcome StoreForFirstDeploy(ChangeContext context, string name, ChangeVariablesRequest change)
    {
        if (context.Tx.State.FindRunningRevision(name) is not null)
            return new StackChangeOutcome.Conflict($"Stack '{name}' was deployed meanwhile. Try again.");
        VariableChanges.Store(context, cipher, name, change);
        return new StackChangeOutcome.Unchanged(
            name,
            $"Stack {name} is not deployed yet. Its first deploy will use the variables."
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

    private static string? ValidateSize(Dictionary<string, string> variables) =>
        variables.Sum(variable => variable.Key.Length + variable.Value.Length) > MaxTotalLength
            ? $"The variables of a stack may have {MaxTotalLength >> 10} kB together. Store large values as secrets or configs."
            : null;

    private static string FormatNames(ChangeVariablesRequest change)
    {
        var names = VariableChanges.ListNames(change);
        return names.Count <= 5 ? string.Join(", ", names) : $"{names.Count} variables";
    }

    private static StackChangeOutcome.Rejected? FindRefusal(
        string stack,
        ChangeVariablesRequest change,
        HashSet<string> stored
    )
    {
        if (Validate(change) is { } problem)
            return new(problem);
        return change.Remove?.FirstOrDefault(name => !stored.Contains(name)) is { } unknown
            ? new($"Variable {unknown} is not stored.")
            {
                NextStep = NextSteps.ListVariables(stack, change.ForPreviews),
            }
            : null;
    }

    private static StackChangeOutcome.Rejected? RefuseIfGenerated(Snapshot state, string stack)
    {
        if (
            state.FindStack(stack)?.Origin.IsGenerated is not true
            || state.FindRunningRevision(stack) is not { Services: [var service, ..] }
        )
            return null;
        return new($"Stack '{stack}' has no compose file.")
        {
            NextStep = NextSteps.SetServiceVariable($"{stack}_{service.Name}"),
        };
    }

    // A message never quotes an invalid name, which is often a misplaced value.
    private static string? Validate(ChangeVariablesRequest change)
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
        return null;
    }

    /// <param name="bundle">The files of the running revision; null if the stack is not deployed.</param>
    private static string? FindProblem(
        Bundle? bundle,
        Dictionary<string, string> before,
        Dictionary<string, string> after
    )
    {
        if (bundle is null)
            return null;
        var changed = StoredVariableExtensions.ListDifferences(before, after);

        foreach (
            var (derived, references) in bundle.DerivedVariables
                ?? ReadOnlyDictionary<string, IReadOnlyList<string>>.Empty
        )
        {
            if (!after.ContainsKey(derived) && references.Intersect(changed).FirstOrDefault() is { } used)
                return $"{derived} is made from {used} in the project's .env, which the cluster does not have, so it would keep its old value. Set {derived} in the same command, or build it in the compose file instead.";
        }

        return null;
    }

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_.-]{0,127}\z")]
    private static partial Regex NameRegex();
}
