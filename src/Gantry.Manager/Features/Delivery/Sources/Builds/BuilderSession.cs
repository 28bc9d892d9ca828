using System.Formats.Tar;
using System.IO.Pipelines;
using System.Text;
using Gantry.Compose.Projects;
using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Wire.Images;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>
/// Runs commands in the container of one builder. Each method throws <see cref="BuildFailedException"/>, or a transient
/// <see cref="NodeOperationException"/> if the builder is gone.
/// </summary>
/// <param name="memoryBytes">The limit of that container.</param>
internal sealed class BuilderSession(NodeClient nodeClient, ServiceTask task, long memoryBytes)
{
    private const string FilesFolder = $"{BuilderSpec.WorkFolder}/files";
    private const string ImagesFolder = $"{BuilderSpec.WorkFolder}/images";

    // The exit codes of build.sh.
    private const int Failed = 10;
    private const int OutOfMemory = 11;
    private const int DiskFull = 12;
    private const int EngineEnded = 13;

    private readonly Dictionary<string, string> _bases = [];
    private Dictionary<string, SecretSpec> _secrets = [];

    public ServiceId Job => task.ServiceId;

    /// <summary>The blobs that were exported. The builder keeps them for the next build.</summary>
    public HashSet<string> Exported { get; } = [];

    /// <param name="root">The folder of the checkout.</param>
    public Task SendFilesAsync(string root, CancellationToken ct) =>
        PipeAsync(
            archive => WriteArchiveAsync(root, archive, ct),
            archive => ExtractAsync($"rm -rf {FilesFolder}; mkdir -p {FilesFolder}", FilesFolder, archive, ct)
        );

    /// <param name="secrets">The values by the names of their secrets.</param>
    public async Task SendSecretsAsync(
        Dictionary<string, byte[]> secrets,
        BuilderDockerConfig dockerConfig,
        CancellationToken ct
    )
    {
        var files = secrets.Keys.Index().ToDictionary(pair => pair.Item, pair => $"secret-{pair.Index}");
        _secrets = files.ToDictionary(
            file => file.Key,
            file => new SecretSpec(file.Key) { File = $"{BuilderSpec.SecretFolder}/{file.Value}" }
        );

        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            var contents = secrets
                .Select(secret => (files[secret.Key], secret.Value))
                .Append(("config.json", await dockerConfig.FormatAsync(ct)));
            foreach (var (name, content) in contents)
                await writer.WriteEntryAsync(
                    new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) },
                    ct
                );
        }

        archive.Position = 0;
        await ExtractAsync("true", BuilderSpec.SecretFolder, archive, ct);
    }

    /// <summary>Builds an image, and exports it to the cache volume, where later builds find it as their base.</summary>
    /// <param name="folder">The project folder, relative to the checkout.</param>
    /// <returns>Its manifest, as JSON.</returns>
    public async Task<byte[]> BuildAsync(StackSpec stack, ServiceSpec service, string folder, CancellationToken ct)
    {
        var index = await RunBuildAsync(stack, service, folder, ct);
        var digest = ManifestDocument.FromBytes(index).Manifests![0].Digest;
        Exported.Add(digest);
        _bases[service.Name] = DockerBuildCommandBuilder.FormatLayoutContext(ImagesFolder, digest);

        using var manifest = new MemoryStream();
        await ReadBlobAsync(digest, blob => blob.CopyToAsync(manifest, ct), ct);
        return manifest.ToArray();
    }

    /// <param name="read">Gets the content of the exported blob.</param>
    public Task ReadBlobAsync(string digest, Func<Stream, Task> read, CancellationToken ct) =>
        PipeAsync(
            async blob =>
            {
                string[] command = ["cat", $"{ImagesFolder}/blobs/{digest.Replace(':', '/')}"];
                var result = await TaskCommandRunner.ExecuteAsync(nodeClient, task, command, input: null, blob, ct);
                if (result.ExitCode != 0)
                    throw CreateLostError(result.Errors);
            },
            read
        );

    /// <summary>Trims the cache, and ends the job with the result of the build.</summary>
    public async Task FinishAsync(bool hasSucceeded, CancellationToken ct)
    {
        string[] command =
        [
            .. BuilderScripts.GetCommand("finish"),
            hasSucceeded ? "TERM" : "USR1",
            string.Join(' ', Exported),
        ];
        await TaskCommandRunner.ExecuteAsync(nodeClient, task, command, input: null, Stream.Null, ct);
    }

    private static NodeOperationException CreateLostError(string reason) =>
        new($"The builder has stopped unexpectedly. {reason.Split('\n')[0]}".TrimEnd()) { IsTransient = true };

    // TarFile.CreateFromDirectory leaves out the names that begin with a dot.
    private static async Task WriteArchiveAsync(string root, Stream archive, CancellationToken ct)
    {
        await using var writer = new TarWriter(archive, leaveOpen: true);
        var folders = new Queue<DirectoryInfo>([new DirectoryInfo(root)]);
        while (folders.TryDequeue(out var folder))
        {
            foreach (var entry in folder.EnumerateFileSystemInfos())
            {
                await writer.WriteEntryAsync(entry.FullName, Path.GetRelativePath(root, entry.FullName), ct);
                if (entry is DirectoryInfo { LinkTarget: null } child)
                    folders.Enqueue(child);
            }
        }
    }

    // The failure of the writer becomes that of the reader.
    private static async Task PipeAsync(Func<Stream, Task> write, Func<Stream, Task> read)
    {
        var pipe = new Pipe();
        var writing = WriteAsync();
        try
        {
            await read(pipe.Reader.AsStream());
        }
        finally
        {
            await pipe.Reader.CompleteAsync(new IOException("The reader has stopped."));
            await writing;
        }

        async Task WriteAsync()
        {
            var work = write(pipe.Writer.AsStream(leaveOpen: true));
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await pipe.Writer.CompleteAsync(
                work.IsCanceled ? new OperationCanceledException() : work.Exception?.InnerException
            );
        }
    }

    /// <param name="preparation">Shell commands that run first.</param>
    private async Task ExtractAsync(string preparation, string folder, Stream archive, CancellationToken ct)
    {
        string[] command = ["sh", "-ec", $"{preparation}; exec tar -xmo -C {folder}"];
        var result = await TaskCommandRunner.ExecuteAsync(nodeClient, task, command, archive, Stream.Null, ct);
        if (result.ExitCode != 0)
            throw CreateLostError(result.Errors);
    }

    /// <returns>The standard output.</returns>
    private async Task<byte[]> RunBuildAsync(StackSpec stack, ServiceSpec service, string folder, CancellationToken ct)
    {
        // The builder's engine has only the network of its container. It has no images, so it always pulls.
        var build = service.Build! with
        {
            Network = service.Build.Network == "none" ? "none" : "host",
            Platforms = [],
            Pull = false,
            Provenance = "false",
            Sbom = null,
        };
        var arguments = new DockerBuildCommandBuilder(Path.Combine(FilesFolder, folder), _secrets, _bases).Build(
            build,
            service.Container.Image
        );
        string[] command =
        [
            .. BuilderScripts.GetCommand("build"),
            arguments[0],
            $"--output=type=oci,tar=false,dest={ImagesFolder}",
            "--progress=plain",
            $"--label={ClusterBuild.ImageLabel}={stack.Name}",
            .. arguments.Skip(1),
        ];

        using var input = build.DockerfileInline is { } text ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
        using var output = new MemoryStream();
        var (code, lastLines) = await TaskCommandRunner.ExecuteAsync(nodeClient, task, command, input, output, ct);
        var reason = code switch
        {
            0 => null,
            Failed => "has failed.",
            OutOfMemory =>
                $"was killed at its memory limit of {ByteSizeFormatter.Format(memoryBytes)}. An administrator can change that with: gantry cluster update --build-memory SIZE",
            DiskFull => "was stopped, because the disk of its node was nearly full. Free some space there.",
            EngineEnded => "has failed, because the Docker Engine of its builder has ended. Check the builder's image.",
            _ => throw CreateLostError(code is null ? lastLines : ""),
        };
        return reason is null
            ? output.ToArray()
            : throw new BuildFailedException($"The build of {service.Name} {reason}\n{lastLines}".TrimEnd());
    }
}
