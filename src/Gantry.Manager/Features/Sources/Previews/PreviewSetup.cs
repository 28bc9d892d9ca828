using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Ingress;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Sources.Previews;

/// <summary>Checks a change of the preview settings, and says what it means. Each method throws <see cref="ApiProblemException"/> if it refuses.</summary>
internal sealed class PreviewSetup(StateStore store, CommitReader reader)
{
    private const int MaxLimit = 50;
    private const int MaxTextLength = 180;

    /// <returns>Null if previews are off.</returns>
    public static PreviewSettings? Apply(PreviewSettings? current, UpdateSourceRequest update)
    {
        var branches = update.Previews ?? current?.Branches;
        if (branches is not (null or ""))
            return new(branches, update.PreviewDomain?.ToLowerInvariant() ?? current?.Domain ?? "")
            {
                Limit = update.PreviewLimit ?? current?.Limit,
            };
        return update is { PreviewDomain: null, PreviewLimit: null }
            ? null
            : throw ApiProblemFactory.CreateRefused(
                "--preview-domain and --preview-limit need --previews with a pattern."
            );
    }

    /// <param name="previous">Null if the stack follows no repository yet.</param>
    /// <param name="source">With the new settings.</param>
    public async Task<PreviewChange> PrepareAsync(
        GitSource? previous,
        GitSource source,
        Caller caller,
        CancellationToken ct
    )
    {
        var (before, after) = (previous?.Settings.Previews, source.Settings.Previews);
        if (after is null)
            return new(SeenBranches: null, DescribeRemoval(source.Stack, isKept: _ => false));
        if (after == before)
            return new(SeenBranches: null, []);

        if (caller.Access < AccessLevel.Operate)
            throw ApiProblemFactory.CreateForbidden("Only an operator can turn previews on, or change their settings.");
        if (Validate(after) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        if (after.Branches == before?.Branches)
            return new(SeenBranches: null, [.. FindCertificateWarning(after)]);

        try
        {
            using var git = reader.Connect(source);
            var branches = await PreviewBranches.ListAsync(git, source, ct);
            var (reference, _) = await git.ResolveAsync(source.PinnedRef ?? source.Settings.Ref, ct);
            var checkout = await reader.CheckOutAsync(git, source, reference, ct);
            return new(
                branches.Commits,
                [
                    .. DescribeRemoval(source.Stack, branches.MayHavePreview),
                    .. DescribeRules(source.Stack, after),
                    .. await InspectAsync(source, checkout, ct),
                    .. FindCertificateWarning(after),
                ]
            );
        }
        catch (GitException ex)
        {
            throw ApiProblemFactory.CreateRefused(ex.Message);
        }
    }

    private static string? Validate(PreviewSettings settings)
    {
        if (
            settings.Branches is not { Length: > 0 and <= MaxTextLength }
            || settings.Branches.Any(c => char.IsControl(c) || "[\\ ".Contains(c))
        )
            return "The pattern of the previews must be the name of a branch, in which * stands for any text, such as 'feature/*'.";
        if (settings.Domain is not { Length: <= MaxTextLength } || !settings.Domain.Split('.').All(IsLabel))
            return "Previews need a domain whose subdomains point at the cluster, such as: --preview-domain preview.example.com";
        return settings.Limit is < 1 or > MaxLimit ? $"The limit of previews must be from 1 to {MaxLimit}." : null;

        static bool IsLabel(string text) =>
            text is { Length: <= 63 } and [not '-', ..] and [.., not '-']
            && text.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');
    }

    private static string[] DescribeRules(string stack, PreviewSettings settings) =>
        [
            $"From its next push, each branch that matches '{settings.Branches}' gets a preview of {stack} below {settings.Domain}. Whoever can push such a branch runs code in the cluster, also on its builder.",
            $"A preview is deleted with its volumes, without a question: with its branch, {PreviewSettings.MaxIdleTime.Days} days after its last push, or when {stack} stops having previews.",
        ];

    /// <param name="isKept">Whether a branch keeps its preview.</param>
    private string[] DescribeRemoval(string parent, Func<string, bool> isKept)
    {
        var names = store
            .Current.GetPreviews(parent)
            .Where(stack => !isKept(stack.Preview!.Branch))
            .Select(stack => stack.Name)
            .ToList();
        return names is [] ? [] : [$"These previews are deleted with their volumes: {string.Join(", ", names)}."];
    }

    private IEnumerable<string> FindCertificateWarning(PreviewSettings settings)
    {
        if (RequiredIngressCertificateFinder.FindDnsProvider(store.Current, $"*.{settings.Domain}") is null)
            yield return $"With 'tls: auto', each preview gets its own certificate, of which Let's Encrypt issues 50 a week for a domain. With a DNS provider for {settings.Domain}, they share one.";
    }

    /// <summary>Reads the followed commit as a preview would.</summary>
    private async Task<List<string>> InspectAsync(GitSource parent, CommitCheckout checkout, CancellationToken ct)
    {
        var preview = PreviewNames.Create(parent.Stack, "branch", parent.Settings.Previews!.Domain);
        var source = PreviewReconciler.Inherit(
            new(PreviewNames.GetStackName(preview), parent.Settings, []),
            parent,
            preview.Branch
        );
        try
        {
            var files = await reader.GatherAsync(source, checkout, preview, ct);
            return [.. DescribeInputs(parent.Stack, files), .. FindRefusals(preview, files).Select(DescribeRefusal)];
        }
        catch (ApiProblemException ex)
        {
            return
            [
                DescribeRefusal(ex.Message),
                "Previews get all files of the repository, such as a tracked .env with the address of a database.",
            ];
        }

        static string DescribeRefusal(string reason) => $"With the present files, a preview would be refused: {reason}";
    }

    private static IEnumerable<string> DescribeInputs(string parent, CommitFiles files)
    {
        var bundle = files.Gathered.Bundle;
        var variables = bundle
            .Variables.Keys.Except([CommitInputHasher.CommitVariable, .. files.StoredVariables.Keys])
            .ToList();
        var configs = files.Stack?.Configs.Select(config => config.File) ?? [];
        List<string> inputs =
        [
            .. variables is [] ? [] : (string[])[$".env (with {string.Join(", ", variables)})"],
            .. bundle.Files.Select(file => file.Path).Except(configs).OfType<string>(),
        ];
        var handed = inputs is [] ? "its compose files" : $"its compose files, {string.Join(", ", inputs)}";
        yield return $"Previews get no stored variable or secret of {parent}, but all that the repository has: {handed}. Check that none of it names a production database or account. Store other values with: gantry env set -p {parent} --previews NAME=VALUE";
    }

    private List<string> FindRefusals(StackPreview preview, CommitFiles files)
    {
        if (files.Stack is not { } stack)
            return
            [
                .. from problem in ((ComposeReadResult.ValidationFailure)files.Gathered.Reading).Problems
                where problem.Severity == ProblemSeverity.Error
                select files.Checkout.HideRoot(ComposeProblemFormatter.FormatSingleLine(problem)),
            ];

        var caller = new Caller("git", AccessLevel.Write)
        {
            Stack = stack.Name,
            IsPreview = true,
            AllowRules = [$"{PrivilegeField.ImageRegistry}=*"],
        };
        return
        [
            .. PreviewRules.FindProblems(preview, stack),
            .. caller.CheckDeploy(store.Current, stack) is { } forbidden ? [forbidden.Reason] : (string[])[],
        ];
    }
}

/// <summary>The result of <see cref="PreviewSetup"/>.</summary>
/// <param name="SeenBranches">The branches that wait for their next push; null unless the pattern is new.</param>
internal sealed record PreviewChange(IReadOnlyDictionary<string, string>? SeenBranches, IReadOnlyList<string> Warnings)
{
    /// <param name="source">With the new settings; null is passed on.</param>
    public GitSource? ApplyTo(GitSource? source) =>
        source switch
        {
            null => null,
            { Settings.Previews: null } => source with { SeenBranches = null, PreviewProblem = null },
            _ => source with { SeenBranches = SeenBranches ?? source.SeenBranches },
        };
}
