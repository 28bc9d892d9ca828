using System.Text.Json;
using Gantry.Compose.Projects;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Sources.Builds;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Sources;

/// <summary>Downloads the commits of a source, and reads their compose files.</summary>
internal sealed class CommitReader(StateStore store, DataKeyCipher cipher, CheckoutFolders checkouts, TimeProvider time)
{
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
        return new(await checkout.WriteAsync(url, reference, ct), checkout.Root);
    }

    /// <summary>Reads the files, and finds the images that the cluster builds.</summary>
    /// <exception cref="ChangeRefusedException">A file cannot be read, or a <c>build</c> section is refused.</exception>
    public async Task<CommitFiles> ReadAsync(GitSource source, CommitCheckout checkout, CancellationToken ct)
    {
        var files = await GatherAsync(source, checkout, store.Current.FindStack(source.Stack)?.Preview, ct);
        if (files.Stack is not { } stack)
            return files;

        try
        {
            var images = BuildPlan.Create(store.Current, stack, files.Folder, checkout, ct);
            return files with { Images = checkout.IsRebuild ? images.ToRebuild() : images };
        }
        catch (Exception ex) when (ex is ArgumentException or IOException)
        {
            throw new ChangeRefusedException($"Cannot read a build context. {checkout.HideRoot(ex.Message)}");
        }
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
        var (state, settings) = (store.Current, source.Settings);
        var variables = cipher.AddPreviewVariables(
            state,
            preview,
            cipher.OpenAppliedVariables(state, source.Stack, tried: source.FindOpenAttempt()?.Names)
        );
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
            return new(checkout, await new ComposeBundleGatherer(environment).GatherWholeAsync(options, ct), variables);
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

    private static GitUrl ParseUrl(GitSource source) => GitUrl.TryParse(source.Settings.Url)!;
}
