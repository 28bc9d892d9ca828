using System.ComponentModel;
using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Host.Processes;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Cli.Client;

/// <summary>Finds images in the local Docker Engine and uploads them to the cluster.</summary>
internal sealed class LocalImageUploader(ApiClient api, CliEnvironment environment)
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, (string Image, long Bytes)> _unsent = [];

    /// <summary>
    /// Adds to a plan which nodes need an image that only this machine's docker has: the server does not know its size.
    /// </summary>
    public StackChangePlan WithUnsent(StackChangePlan plan) =>
        plan with
        {
            Services =
            [
                .. plan.Services.Select(s =>
                    s.MissingImage is null
                    && _unsent.TryGetValue(s.Service, out var unsent)
                    && GetNodes(s) is { Count: > 0 } nodes
                        ? s with
                        {
                            MissingImage = new ImageMissingOnNodes(unsent.Image, unsent.Bytes, nodes),
                        }
                        : s
                ),
            ],
        };

    /// <summary>Returns the given images that exist in the local Docker Engine, in no particular order.</summary>
    /// <param name="images">References or ids.</param>
    /// <returns>Empty if there is no docker, or it does not respond.</returns>
    public static async Task<IReadOnlyList<LocalImageDetails>> FindAsync(
        CliEnvironment environment,
        IReadOnlyCollection<string> images,
        CancellationToken ct
    )
    {
        if (images.Count == 0 || Start(environment, ["image", "inspect", .. images]) is not { } docker)
            return [];
        using (docker)
        using (var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(ct))
        {
            timeoutCts.CancelAfter(ResponseTimeout);
            docker.BeginErrorReadLine();
            try
            {
                // Docker prints the images that it found, and an error for each of the others.
                var found = await docker.StandardOutput.ReadToEndAsync(timeoutCts.Token);
                await docker.WaitForExitAsync(timeoutCts.Token);
                return string.IsNullOrWhiteSpace(found)
                    ? []
                    : JsonSerializer.Deserialize(found, LocalImageJsonContext.Default.IReadOnlyListLocalImageDetails)
                        ?? [];
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                // A hanging local engine must not prevent a deploy to the cluster.
                docker.Kill();
                return [];
            }
        }
    }

    /// <summary>
    /// Sends the images of a deploy that only this machine's docker has, and adds their ids to its bundle.
    /// </summary>
    /// <param name="services">The services whose image may be in the local Docker Engine.</param>
    /// <param name="isDryRun">If true, no image is sent.</param>
    public async Task<Bundle> AddToAsync(
        Bundle bundle,
        IReadOnlyList<ServiceSpec> services,
        bool isDryRun,
        CancellationToken ct
    )
    {
        var images = services.GroupBy(s => bundle.BuiltImages.GetValueOrDefault(s.Name) ?? s.Container.Image).ToList();
        var found = await FindAsync(environment, [.. images.Select(i => i.Key)], ct);
        if (found.Count == 0)
            return bundle;
        var listed = await api.CallAsync(ImageApi.List, ct);
        var (onNodes, pulled) = (GetImagesOnNodes(listed.Items), GetImagesOnNodes(listed.Items.Where(i => !i.IsLocal)));
        var ids = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var users in images)
        {
            var isBuilt = bundle.BuiltImages.ContainsKey(users.First().Name);
            if (
                found.FirstOrDefault(i => i.Is(users.Key)) is not { } image
                || !(isBuilt || await IsLocalAsync(image, users.Key, pulled, ct))
            )
                continue;
            var id = onNodes.Contains(image.Id) ? image.Id : await SendAsync(image, users, isDryRun, ct);
            foreach (var service in users)
                ids[service.Name] = id;
        }

        return bundle with
        {
            BuiltImages = bundle.BuiltImages.ToDictionary(b => b.Key, b => ids.GetValueOrDefault(b.Key, b.Value)),
            LocalImages = ids.Where(i => !bundle.BuiltImages.ContainsKey(i.Key)).ToDictionary(),
        };
    }

    private async Task<string> SendAsync(
        LocalImageDetails image,
        IEnumerable<ServiceSpec> users,
        bool isDryRun,
        CancellationToken ct
    )
    {
        if (!isDryRun)
            return (await PushAsync(image, users.First().Container.Image, node: null, movesTag: false, ct)).Id;
        foreach (var service in users)
            _unsent[service.Name] = (service.Container.Image, image.Size);
        return image.Id;
    }

    private static HashSet<string> GetImagesOnNodes(IEnumerable<ImageItem> images) =>
        [
            .. images
                .Where(i => i.Nodes.Count > 0)
                .Select(i => i.Identity)
                .OfType<string>()
                .Select(i => ImageReferenceParser.GetDigest(i) ?? i),
        ];

    private static List<string> GetNodes(PlannedServiceChange service) =>
        [.. service.Tasks.Select(t => t.Node).OfType<string>().Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Whether no registry has the image.</summary>
    /// <param name="pulled">Digests that nodes have from a registry.</param>
    private async Task<bool> IsLocalAsync(
        LocalImageDetails image,
        string name,
        HashSet<string> pulled,
        CancellationToken ct
    )
    {
        if (image.RepoDigests is not { Count: > 0 } digests)
            return true;

        // With containerd's image store, docker also lists a digest for what was only built here.
        if (!digests.Any(d => ImageReferenceParser.GetDigest(d) == image.Id) || pulled.Contains(image.Id))
            return false;
        return (await api.CallAsync(ImageApi.GetDigest.WithQuery("name", name), ct)).Digest is null;
    }

    /// <summary>Sends an image of the local Docker Engine, without the layers that the receiver has.</summary>
    /// <param name="name">The name to give the image, or null for no name.</param>
    /// <param name="node">The target node, or null to let the server choose.</param>
    /// <param name="movesTag">Whether an image for the cluster's registry gets the tag of its name there.</param>
    /// <exception cref="CliException">The cluster does not accept the image, or docker cannot read it.</exception>
    public async Task<ImageTransferResult> PushAsync(
        LocalImageDetails image,
        string? name,
        string? node,
        bool movesTag,
        CancellationToken ct
    )
    {
        var offer = new ImageOffer(image.Id, image.Size, image.RootFS?.Layers ?? [])
        {
            Tags = movesTag && name is not null ? [name] : [],
        };
        Process? docker = null;
        try
        {
            return await PushAsync(offer, name, node, Save, ct);
        }
        finally
        {
            docker?.Kill();
            docker?.Dispose();
        }

        Task<Stream> Save(CancellationToken token)
        {
            docker = Start(environment, ["save", image.Id]) ?? throw CreateNoDockerError();
            docker.BeginErrorReadLine();
            return Task.FromResult(docker.StandardOutput.BaseStream);
        }
    }

    /// <summary>Sends an archive of <c>docker save</c> to a node, or to the cluster's registry if its name is there.</summary>
    /// <param name="open">Opens the archive; called only if something must be sent.</param>
    /// <exception cref="CliException">The cluster does not accept the image.</exception>
    public async Task<ImageTransferResult> PushAsync(
        ImageOffer offer,
        string? name,
        string? node,
        Func<CancellationToken, Task<Stream>> open,
        CancellationToken ct
    )
    {
        var request = ImageApi.Upload.WithQuery("id", offer.Id).WithQuery("name", name).WithQuery("node", node);
        using var socket = await api.ConnectWebSocketAsync(request, ImageOffer.Protocol, ct);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        try
        {
            await ImageArchiveSender.SendAsync(stream, offer, open, ct);
            var result = await stream.ReadMessageAsync<ImageTransferResult>(ct);
            var receiver = result.Node is null ? "The cluster's registry" : $"Node {result.Node}";
            return result.Problem is null
                ? result
                : throw new CliException(
                    ExitCode.Error,
                    $"{receiver} did not accept image {name ?? offer.Id}: {result.Problem}"
                );
        }
        catch (Exception ex) when (ex is WorkerConnectionException or IOException or WebSocketException)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"Sending image {name ?? offer.Id} failed: {ex.Message}",
                "Check the nodes with 'gantry node ls', then retry.",
                ex
            );
        }
    }

    /// <summary>Runs the docker command, and copies its standard output.</summary>
    /// <exception cref="CliException">Docker is not installed, or the command failed.</exception>
    public static async Task RunDockerAsync(
        CliEnvironment environment,
        IReadOnlyList<string> arguments,
        Stream output,
        CancellationToken ct
    )
    {
        using var docker = Start(environment, arguments) ?? throw CreateNoDockerError();
        try
        {
            var errors = docker.StandardError.ReadToEndAsync(ct);
            await docker.StandardOutput.BaseStream.CopyToAsync(output, ct);
            await docker.WaitForExitAsync(ct);
            if (docker.ExitCode != 0)
                throw new CliException(
                    ExitCode.Error,
                    $"'docker {string.Join(' ', arguments)}' failed: {(await errors).Trim()}"
                );
        }
        finally
        {
            docker.Kill();
        }
    }

    private static CliException CreateNoDockerError() => new(ExitCode.Error, "Cannot run the docker command.");

    /// <returns>Null if docker is not installed.</returns>
    private static Process? Start(CliEnvironment environment, IReadOnlyList<string> arguments)
    {
        try
        {
            return ChildProcess.Start(
                new ProcessStartInfo(environment.DockerProgram, arguments)
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            );
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    /// <summary>Whether the client's docker may have the image that the file refers to.</summary>
    public static bool MayBeLocal(ServiceSpec service) =>
        !ImageReferenceParser.HasDigest(service.Container.Image)
        && !ImageReferenceParser.IsId(service.Container.Image)
        && service.Container.PullPolicy != PullPolicy.Always
        && service.Build is not { IsOnlySource: true };
}

/// <summary>What <c>docker image inspect</c> prints for an image.</summary>
internal sealed record LocalImageDetails(string Id, long Size)
{
    public IReadOnlyList<string>? RepoTags { get; init; }

    public IReadOnlyList<string>? RepoDigests { get; init; }

    public string? Architecture { get; init; }

    public LocalImageLayers? RootFS { get; init; }

    /// <param name="image">The image reference or ID.</param>
    public bool Is(string image) =>
        Id == image || RepoTags?.Contains(ImageReferenceParser.ToFamiliarName(image)) == true;
}

/// <summary>The layers of an image in the local Docker Engine.</summary>
internal sealed record LocalImageLayers(IReadOnlyList<string>? Layers);
