using System.Text.Json;
using Gantry.Compose.Projects;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Sources.Builds;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Downloads the commits of a source, and reads their compose files.</summary>
internal sealed class CommitReader(
    StateStore store,
    DataKeyCipher cipher,
    CheckoutFolders checkouts,
    QueuedCheckouts queued,
    TimeProvider time
)
{
    public QueuedCheckouts Queued => queued;

    public GitCredentials OpenCredentials(GitSource source) =>
        JsonSerializer.Deserialize(cipher.Open(source.SealedCredentials), ApiJsonContext.Default.GitCredentials)!;

    public GitClient Connect(GitSource source) =>
        new(ParseUrl(source), OpenCredentials(source), source.HostKey, checkouts.Create(), time)
        {
            AllowRules = SourceAccess.FindCaller(store.Current, source)?.AllowRules ?? [],
        };

    /// <exception cref="GitException">The commit cannot be fetched, or the owner has lost the right to deploy.</exception>
    public async Task<CommitCheckout> CheckOutAsync(
        GitClient git,
        GitSource source,
        string reference,
        CancellationToken ct
    )
    {
        var (url, caller) = (ParseUrl(source), SourceAccess.ResolveCaller(store.Current, source));
        var checkout = new GitCheckout(git, submodule =>
        {
            if (
                submodule.Authority != url.Authority
                && SourceAccess.CheckHost(store.Current, caller, submodule) is { } forbidden
            )
                throw new GitException($"The submodule {submodule} is refused. {forbidden.Reason}")
                {
                    IsPermanent = true,
                };
        });
        return new(await checkout.WriteAsync(url, reference, ct), checkout.Root, git);
    }

    /// <summary>Reads the files, and finds the images that the cluster builds.</summary>
    /// <exception cref="ChangeRefusedException">A file cannot be read, or a <c>build</c> section is refused.</exception>
    public async Task<CommitFiles> ReadAsync(GitSource source, CommitCheckout checkout, CancellationToken ct)
    {
        var (state, preview) = (store.Current, store.Current.FindStack(source.Stack)?.Preview);
        var files =
            checkout.LastRead is { } last && IsCurrent(last, source, preview)
                ? last with
                {
                    Checkout = checkout,
                    Images = last.Images.Refresh(state, source.Stack),
                }
                : PlanImages(await GatherAsync(source, checkout, preview, ct), ct);
        return checkout.IsRebuild ? files with { Images = files.Images.ToRebuild() } : files;
    }

    /// <param name="preview">Null unless the stack of the source is a preview.</param>
    /// <exception cref="ChangeRefusedException">A file cannot be read.</exception>
    public async Task<CommitFiles> GatherAsync(
        GitSource source,
        CommitCheckout checkout,
        StackPreview? preview,
        CancellationToken ct
    )
    {
        var settings = source.Settings;
        var variables = OpenVariables(source, preview);
        var options = new ComposeFileOptions(
            settings.Files ?? [],
            settings.EnvFiles ?? [],
            settings.Profiles ?? [],
            source.Stack,
            settings.ProjectDirectory,
            AllowsOutside: false
        )
        {
            StoredVariables = variables,
            OptionalFile = preview is null ? null : StackPreview.FileName,
        };
        try
        {
            var confined = ProjectEnvironment.CreateConfined(checkout.Root);
            var environment = confined with
            {
                Variable = name =>
                    name == CommitInputHasher.CommitVariable ? checkout.Commit.Id : confined.Variable(name),
            };
            return new(
                checkout,
                settings,
                await new ComposeBundleGatherer(environment).GatherWholeAsync(options, ct),
                variables
            );
        }
        catch (Exception ex) when (ex is ProjectException or ArgumentException or IOException)
        {
            var text = string.Join(' ', [ex.Message, .. (ex as ProjectException)?.Details ?? []]);
            throw new ChangeRefusedException(checkout.HideRoot(text));
        }
    }

    /// <inheritdoc cref="HiddenVariableFinder.Find"/>
    public List<string> ListHiddenVariables(GitSource source, CommitFiles files) =>
        source.Revision is not null && store.Current.FindNewestRevision(source.Stack) is { } newest
            ? HiddenVariableFinder.Find(cipher.OpenBundle(newest), files, source.HiddenVariables ?? [])
            : [];

    private bool IsCurrent(CommitFiles files, GitSource source, StackPreview? preview) =>
        !GitSettingsChanges.HasNewSelection(files.Settings, source.Settings)
        && StoredVariableExtensions.ListDifferences(files.StoredVariables, OpenVariables(source, preview)) is [];

    private Dictionary<string, string> OpenVariables(GitSource source, StackPreview? preview)
    {
        var state = store.Current;
        var own = cipher.OpenAppliedVariables(state, source.Stack, tried: source.FindOpenAttempt()?.Names);
        return cipher.AddPreviewVariables(state, preview, own);
    }

    private CommitFiles PlanImages(CommitFiles files, CancellationToken ct)
    {
        if (files.Stack is not { } stack)
            return files;

        try
        {
            return files with { Images = BuildPlan.Create(store.Current, stack, files.Folder, files.Checkout, ct) };
        }
        catch (Exception ex) when (ex is ArgumentException or IOException)
        {
            throw new ChangeRefusedException($"Cannot read a build context. {files.Checkout.HideRoot(ex.Message)}");
        }
    }

    private static GitUrl ParseUrl(GitSource source) => GitUrl.TryParse(source.Settings.Url)!;
}
