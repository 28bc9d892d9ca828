using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Model.Services;
using Gantry.Wire.Images;

namespace Gantry.Cli.Client;

/// <summary>Reads images with the docker command of this machine.</summary>
internal sealed class LocalDocker(CliEnvironment environment)
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A folder for temporary copies of images. On Linux, /tmp is often in memory.</summary>
    public string ExportFolder =>
        environment.Variable("TMPDIR") ?? (Directory.Exists("/var/tmp") ? "/var/tmp" : Path.GetTempPath());

    /// <summary>Returns the given images that exist in the local Docker Engine, in no particular order.</summary>
    /// <param name="images">References or ids.</param>
    /// <param name="platform">Chooses from an image for several platforms; null for that of the engine.</param>
    /// <returns>Empty if there is no docker, or it does not respond.</returns>
    public async Task<IReadOnlyList<LocalImageDetails>> FindAsync(
        IReadOnlyCollection<string> images,
        CancellationToken ct,
        string? platform = null
    )
    {
        if (images.Count == 0 || Start(["image", "inspect", .. FormatPlatform(platform), .. images]) is not { } docker)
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

    /// <summary>Of an image for several platforms, returns that for the nodes. Any other image is returned as it is.</summary>
    public async Task<LocalImageDetails> SelectPlatformAsync(
        LocalImageDetails image,
        IReadOnlyList<string> nodeArchitectures,
        CancellationToken ct
    )
    {
        if (nodeArchitectures is [] || nodeArchitectures.Contains(image.Architecture))
            return image;
        var platform = $"linux/{nodeArchitectures[0]}";
        return await FindAsync([image.Id], ct, platform) is [var found]
            ? found with
            {
                Id = image.Id,
                Platform = platform,
            }
            : image;
    }

    /// <summary>Exports an image.</summary>
    /// <inheritdoc cref="RunAsync(IReadOnlyList{string}, Stream, CancellationToken)" path="/exception"/>
    public async Task<ImageParts> SaveAsync(LocalImageDetails image, SpoolFile spool, CancellationToken ct)
    {
        ImageParts? parts = null;
        await RunAsync(
            ["save", .. FormatPlatform(image.Platform), image.Id],
            async archive => parts = await ImageArchive.ReadAsync(archive, spool, ct),
            ct
        );
        return parts!;
    }

    /// <summary>Returns the text that the docker command prints, without the line break.</summary>
    /// <inheritdoc cref="RunAsync(IReadOnlyList{string}, Stream, CancellationToken)" path="/exception"/>
    public async Task<string> ReadAsync(IReadOnlyList<string> arguments, CancellationToken ct)
    {
        using var output = new MemoryStream();
        await RunAsync(arguments, output, ct);
        return Encoding.UTF8.GetString(output.ToArray()).Trim();
    }

    /// <summary>Runs the docker command, and copies its standard output.</summary>
    /// <exception cref="CliException">Docker is not installed, or the command failed.</exception>
    public Task RunAsync(IReadOnlyList<string> arguments, Stream output, CancellationToken ct) =>
        RunAsync(arguments, stream => stream.CopyToAsync(output, ct), ct);

    /// <summary>Runs the docker command, and passes its standard output to a reader.</summary>
    /// <exception cref="CliException">Docker is not installed, or the command failed.</exception>
    public async Task RunAsync(IReadOnlyList<string> arguments, Func<Stream, Task> read, CancellationToken ct)
    {
        using var docker = Start(arguments) ?? throw new CliException(ExitCode.Error, "Cannot run the docker command.");
        try
        {
            var errors = docker.StandardError.ReadToEndAsync(ct);
            var reading = read(docker.StandardOutput.BaseStream);
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Docker's own error says more than that its output has ended early.
            await docker.StandardOutput.BaseStream.CopyToAsync(Stream.Null, ct);
            await docker.WaitForExitAsync(ct);
            if (docker.ExitCode != 0)
                throw new CliException(
                    ExitCode.Error,
                    $"'docker {string.Join(' ', arguments)}' failed: {(await errors).Trim()}"
                );
            await reading;
        }
        finally
        {
            docker.Kill();
        }
    }

    public static CliException CreateExportError(string? image, Exception cause) =>
        new(
            ExitCode.Error,
            $"Cannot read image {image}: {cause.Message}",
            "It is copied to a temporary folder first, which TMPDIR chooses.",
            cause
        );

    private static string[] FormatPlatform(string? platform) => platform is null ? [] : ["--platform", platform];

    /// <returns>Null if docker is not installed.</returns>
    private Process? Start(IReadOnlyList<string> arguments)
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
}

/// <summary>What <c>docker image inspect</c> prints for an image.</summary>
internal sealed record LocalImageDetails(string Id, long Size)
{
    public IReadOnlyList<string>? RepoTags { get; init; }

    public IReadOnlyList<string>? RepoDigests { get; init; }

    public string? Os { get; init; }

    public string? Architecture { get; init; }

    public JsonElement Config { get; init; }

    public LocalImageLayers? RootFS { get; init; }

    public EngineImageIdentity? Identity { get; init; }

    public EngineImageMetadata? Metadata { get; init; }

    /// <summary>The platform that was chosen from several; null for that of the engine.</summary>
    public string? Platform { get; init; }

    /// <summary>See <see cref="ImageContentId"/>.</summary>
    public string ComputeContentId() => ImageContentId.Compute(Os, Architecture, RootFS?.Layers ?? [], Config);

    /// <summary>A build from the cache tags an image again, so a reverted edit counts as new.</summary>
    public bool WasTaggedBefore(DateTimeOffset? time) => Metadata?.LastTagTime is { Year: > 1 } tagged && tagged < time;

    /// <param name="image">The image reference or ID.</param>
    public bool Is(string image) =>
        Id == image || RepoTags?.Contains(ImageReferenceParser.ToFamiliarName(image)) == true;
}

/// <summary>The layers of an image in the local Docker Engine.</summary>
internal sealed record LocalImageLayers(IReadOnlyList<string>? Layers);
