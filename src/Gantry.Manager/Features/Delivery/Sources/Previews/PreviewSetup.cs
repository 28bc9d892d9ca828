using System.Text;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources.Previews;

/// <summary>Checks a change of the preview settings, and says what it means. Each method throws <see cref="ApiProblemException"/> if it refuses.</summary>
internal sealed class PreviewSetup(StateStore store, DataKeyCipher cipher, CommitReader reader)
{
    private const int MaxLimit = 50;
    private const int MaxTextLength = 180;
    private const int PasswordLength = 20;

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
    /// <param name="namesPattern">Whether the request turns previews on, even if they are.</param>
    public async Task<PreviewChange> PrepareAsync(
        GitSource? previous,
        GitSource source,
        bool namesPattern,
        RequestContext call,
        CancellationToken ct
    )
    {
        var before = previous?.Settings.Previews;
        var accepted = PreviewEnvFiles.Select(call.AcceptedDangers);
        var begins = source.AcceptedEnvFiles is null && (before is null || namesPattern || accepted.Count > 0);
        if (source.Settings.Previews is null || !(begins || accepted.Count > 0))
            return await CompareAsync(before, source, call.Caller, ct);

        ThrowUnlessOperator(call.Caller);
        source = source with { AcceptedEnvFiles = [.. accepted.Union(source.AcceptedEnvFiles ?? [])] };
        var change = await CompareAsync(before, source, call.Caller, ct);
        return change with
        {
            AcceptedEnvFiles = source.AcceptedEnvFiles,
            Password = begins ? Encoding.ASCII.GetString(SecretGenerator.Generate(PasswordLength)) : null,
            Warnings = begins ? [.. change.Warnings, DescribePassword(source.Stack)] : change.Warnings,
        };
    }

    /// <summary>Stores the change in a transaction. Pure.</summary>
    /// <param name="source">With the new settings; null is passed on.</param>
    /// <returns>The source to store.</returns>
    public GitSource? Commit(ChangeContext context, PreviewChange change, GitSource? source)
    {
        if (source is null)
            return null;
        if (source.Settings.Previews is null)
            return source with { SeenBranches = null, PreviewProblem = null, AcceptedEnvFiles = null };

        if (change.Password is { } password)
        {
            var variables = cipher.OpenVariables(context.Tx.State, StackPreview.GetEnvironmentName(source.Stack));
            variables.TryAdd(StackPreview.PasswordVariable, password);
            context.StoreVariables(cipher, source.Stack, variables, forPreviews: true);
        }

        if (change.AcceptedEnvFiles is not null)
            context.RereadPreviews(source.Stack);
        return source with
        {
            SeenBranches = change.SeenBranches ?? source.SeenBranches,
            AcceptedEnvFiles = change.AcceptedEnvFiles ?? source.AcceptedEnvFiles,
        };
    }

    private static void ThrowUnlessOperator(Caller caller)
    {
        if (caller.Access < AccessLevel.Operate)
            throw ApiProblemFactory.CreateForbidden("Only an operator can turn previews on, or change their settings.");
    }

    private static string DescribePassword(string stack) =>
        $"Previews ask for the name '{StackPreview.UserName}' and the password in {StackPreview.PasswordVariable}. To see it: gantry env ls -p {stack} --previews";

    private async Task<PreviewChange> CompareAsync(
        PreviewSettings? before,
        GitSource source,
        Caller caller,
        CancellationToken ct
    )
    {
        var after = source.Settings.Previews;
        if (after is null)
            return new PreviewChange(SeenBranches: null, []).Remove(ListRemoved(source.Stack, isKept: _ => false));
        if (after == before)
            return new(SeenBranches: null, []);

        ThrowUnlessOperator(caller);
        if ((Validate(after) ?? FindOverlap(after.Domain)) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        if (after.Branches == before?.Branches)
            return new(SeenBranches: null, [.. FindCertificateWarning(after)]);

        try
        {
            using var git = reader.Connect(source);
            var branches = await PreviewBranches.ListAsync(git, source, ct);
            var (reference, _) = await git.ResolveAsync(source.PinnedRef ?? source.Settings.Ref, ct);
            var checkout = await reader.CheckOutAsync(git, source, reference, ct);
            return new PreviewChange(
                branches.Commits,
                [
                    .. DescribeRules(source.Stack, after),
                    .. await InspectAsync(source, checkout, ct),
                    .. FindCertificateWarning(after),
                ]
            ).Remove(ListRemoved(source.Stack, branches.MayHavePreview));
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

    // That route would answer at the host of each preview that is refused, starting or deleted.
    private string? FindOverlap(string domain) =>
        store.Current.Services.FirstOrDefault(service =>
            !service.IsRemoved && service.Spec.Ingress.Any(route => route.Hosts.Contains($"*.{domain}"))
        )
            is { } owner
            ? $"{owner.FullName} has a route for *.{domain}, and would answer at the hosts of the previews. Choose another domain, such as preview.{domain}."
            : null;

    private static string[] DescribeRules(string stack, PreviewSettings settings) =>
        [
            $"From its next push, each branch that matches '{settings.Branches}' gets a preview of {stack} below {settings.Domain}. Whoever can push such a branch runs code in the cluster, also on its builder.",
            $"A preview is deleted with its volumes, without a question: with its branch, {PreviewSettings.MaxIdleTime.Days} days after its last push, or when {stack} stops having previews.",
        ];

    /// <param name="isKept">Whether a branch keeps its preview.</param>
    private List<string> ListRemoved(string parent, Func<string, bool> isKept) =>
        [
            .. store
                .Current.GetPreviews(parent)
                .Where(stack => !isKept(stack.Preview!.Branch))
                .Select(stack => stack.Name),
        ];

    private IEnumerable<string> FindCertificateWarning(PreviewSettings settings)
    {
        if (RequiredIngressCertificateFinder.FindDnsProvider(store.Current, $"*.{settings.Domain}") is null)
            yield return $"With a public name, each preview gets its own certificate, of which Let's Encrypt issues 50 a week for a domain. With a DNS provider for {settings.Domain}, they share one.";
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
            return
            [
                .. DescribeInputs(parent.Stack, files),
                .. FindRefusals(preview, files)
                    .Concat(PreviewEnvFiles.FindProblems(parent, files))
                    .Select(DescribeRefusal),
            ];
        }
        catch (ChangeRefusedException ex)
        {
            return [DescribeRefusal(ChangeResponseMapper.Describe(ex.Refusal))];
        }

        static string DescribeRefusal(string reason) => $"With the present files, a preview would be refused: {reason}";
    }

    private static IEnumerable<string> DescribeInputs(string parent, CommitFiles files)
    {
        var envFiles = files.ListEnvFiles().ToList();
        var configs = files.Stack?.Configs.Select(config => config.File) ?? [];
        var others = files.Gathered.Bundle.Files.Select(file => file.Path).Except(configs).Except(envFiles);
        var handed = string.Join(", ", others.Prepend("its compose files"));
        yield return $"Previews get no stored variable or secret of {parent}, but these files of the repository: {handed}. Check that none of them names a production database or account. Store other values with: gantry env set -p {parent} --previews NAME=VALUE";

        var variables = string.Join(", ", files.ListDotenvVariables());
        var described = envFiles.Select(path => path == ".env" && variables != "" ? $".env (with {variables})" : path);
        if (envFiles.Count > 0)
            yield return $"They get these env files only if an operator accepts them: {string.Join(", ", described)}.";
    }

    private static string RemovePrefix(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;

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
            .. PreviewRules.FindMissingVariables(
                preview,
                cipher.OpenVariables(store.Current, preview.Parent).Keys,
                files.ListUnsetVariables()
            ),
            .. from secret in stack.Secrets
            where secret.IsStored && secret.GeneratedLength is null
            select $"Only {preview.Parent} has a value for the secret {RemovePrefix(secret.Name, $"{stack.Name}_")}. {SecretVersionSelector.AdviseForPreviews(preview.Parent)}",
            .. caller.CheckDeploy(store.Current, stack) is { } forbidden ? [forbidden.Reason] : (string[])[],
        ];
    }
}

/// <summary>The result of <see cref="PreviewSetup"/>.</summary>
/// <param name="SeenBranches">The branches that wait for their next push; null unless the pattern is new.</param>
internal sealed record PreviewChange(IReadOnlyDictionary<string, string>? SeenBranches, IReadOnlyList<string> Warnings)
{
    /// <summary>See <see cref="GitSource.AcceptedEnvFiles"/>. Null keeps them.</summary>
    public IReadOnlyList<string>? AcceptedEnvFiles { get; init; }

    /// <summary>For previews that have none yet; null if they need none.</summary>
    public string? Password { get; init; }

    /// <summary>The one of the warnings that names the previews which are deleted; null if none are.</summary>
    private string? Removal { get; init; }

    public PreviewChange Remove(List<string> previews)
    {
        if (previews is [])
            return this;
        var removal = $"These previews are deleted with their volumes: {string.Join(", ", previews)}.";
        return this with { Removal = removal, Warnings = [removal, .. Warnings] };
    }

    public ChangeReview Review(string stack)
    {
        if (Removal is not null)
            return ChangeReview.Destructive(stack, Removal);
        return Warnings is []
            ? ChangeReview.Harmless()
            : ChangeReview.Disruptive($"The previews of {stack} get new settings.");
    }
}
