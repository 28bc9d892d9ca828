using System.Text;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>Builds the missing images of a commit in a builder, and puts them into the cluster's registry.</summary>
internal sealed class CommitImageBuilder(
    StateStore store,
    DataKeyCipher cipher,
    BuildSecretReader secrets,
    BlobStore blobs,
    PushLeases leases,
    PushManifestOperation push
)
{
    /// <param name="caller">The rights of the repository.</param>
    /// <exception cref="BuildFailedException">A build has failed, or the registry is full.</exception>
    public async Task BuildAsync(
        BuilderSession builder,
        CommitFiles files,
        CommitBuild build,
        Caller caller,
        CancellationToken ct
    )
    {
        if (files.Stack is not { } stack)
            return;

        var missing = files.Images.Missing.ToDictionary(image => image.Service.Name, image => image.Hash);
        var services = files.ListBuilds();
        var bundle = files.ResolveVariables();
        var values = await secrets.ReadAsync(stack, services, bundle, caller, ct);
        var variables = bundle.Variables.Where(variable => variable.Key != CommitInputHasher.CommitVariable);
        await store.UpdateAsync(
            tx => BuildValueHistory.Add(tx, cipher, stack.Name, variables.Select(variable => variable.Value)),
            ct
        );
        await builder.SendSecretsAsync(values, secrets.CreateDockerConfig(stack.Name), ct);
        await builder.SendFilesAsync(files.Checkout.Root, ct);

        var folder = files.GetRelativeFolder();
        try
        {
            foreach (var service in services)
            {
                var manifest = await builder.BuildAsync(
                    stack,
                    build.IsRebuild ? WithoutCache(service) : service,
                    folder,
                    ct
                );
                if (missing.TryGetValue(service.Name, out var hash))
                    await ImportAsync(
                        builder,
                        stack.Name,
                        ClusterBuild.FormatTag(hash, build.Architecture),
                        manifest,
                        ct
                    );
            }
        }
        catch (Exception ex) when (ex is BuildFailedException or RegistryException)
        {
            throw new BuildFailedException(
                new SecretRedactor(values.Values.Select(Encoding.UTF8.GetString)).Redact(ex.Message)
            );
        }
    }

    private static ServiceSpec WithoutCache(ServiceSpec service) =>
        service with
        {
            Build = service.Build! with { NoCache = true },
        };

    // As in a push, only the blobs that the repository lacks are copied.
    private async Task ImportAsync(BuilderSession builder, string stack, string tag, byte[] json, CancellationToken ct)
    {
        var repository = ClusterBuild.GetRepository(stack);
        var manifest = ManifestParser.Parse(repository, json, contentType: null, now: default);
        var digests = manifest.GetBlobs().Skip(1).Select(blob => blob.Digest).ToList();
        builder.Exported.UnionWith(digests);
        var budget = BuilderSpec.GetBudget(store.Current, stack);

        leases.BeginUpload(repository);
        try
        {
            foreach (var digest in digests.Where(digest => leases.TryHold(repository, digest) is null))
            {
                using var writer = blobs.CreateWriter(budget);
                await builder.ReadBlobAsync(
                    digest,
                    blob => writer.AppendAsync(blob, store.Current.Settings.RegistryMaxBytes, ct),
                    ct
                );
                await leases.CommitAsync(repository, writer, digest);
            }

            await push.RunAsync(repository, tag, json, contentType: null, Actor.Manager, ct);
        }
        finally
        {
            leases.EndUpload(repository);
            leases.Release(repository, [manifest.Descriptor.Digest, .. digests]);
            leases.Collect(digests);
        }
    }
}
