using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Tasks;

/// <summary>
/// The secrets and configs of this node's tasks, as files that are only in memory and end with their task.
/// </summary>
/// <remarks>
/// The engine's archive API writes beneath a container's tmpfs, not into it: so they are files of the node, mounted
/// read-only.
/// </remarks>
/// <param name="folder">A folder that only this worker uses.</param>
/// <param name="getValue">Gets a version of a secret or config from the manager; null when it no longer exists.</param>
internal sealed partial class TaskSecretFiles(
    string folder,
    Func<SecretKind, string, int, CancellationToken, Task<SecretValue?>> getValue
)
{
    /// <summary>A file system that, unlike tmpfs, is never written to swap.</summary>
    private const string Unswappable = "ramfs";

    // MS_NOSUID, MS_NODEV and MS_NOEXEC; MNT_DETACH.
    private const nuint DataOnly = 2 | 4 | 8;
    private const int Detach = 2;

    private const int ReadableByAll = 0b100_100_100;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly EngineCallDescription Operation = new("make the container");

    private readonly Lock _lock = new();
    private bool _isInMemory;

    /// <summary>Where the engine finds a node's files. Not in the data folder, which is on disk.</summary>
    public static string GetFolder(NodeId node) => $"/run/gantry/files/{node}";

    /// <summary>Removes a folder with all its files and its file system. Does nothing if there is none.</summary>
    public static void RemoveFolder(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        _ = Unmount(folder, Detach);
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Writes the task's files. Idempotent.</summary>
    /// <returns>The container spec with the files as mounts, and with the secret variables.</returns>
    /// <exception cref="EngineException">
    /// Refused: a value no longer exists, a plug-in does not give it, or the files cannot be written.
    /// </exception>
    public async Task<ContainerSpec> MountAsync(
        AssignedTask task,
        WorkerIdentity identity,
        IEngine engine,
        CancellationToken ct
    )
    {
        var values = new TaskValueReader(task, identity, engine, getValue);
        var spec = await AddVariablesAsync(task.Container, values, ct);
        var grants = ListFileGrants(spec);
        if (grants.Count == 0)
            return spec;

        var place = Path.Combine(folder, task.Id.ToString());
        EnsureInMemory();
        Directory.CreateDirectory(place, OwnerOnly);
        var mounts = spec.Mounts.ToList();
        foreach (var (kind, mount) in grants)
        {
            var value = await values.ReadExpandedAsync(kind, mount, ct);
            var path = Path.Combine(place, mounts.Count.ToString(CultureInfo.InvariantCulture));
            await WriteAsync(path, value, mount, ct);
            mounts.Add(new Mount(MountType.Bind, path, mount.Target) { ReadOnly = true });
        }

        return spec with
        {
            Mounts = mounts,
        };
    }

    /// <summary>Writes those files of an existing container again that a reboot has removed. Idempotent.</summary>
    /// <inheritdoc cref="MountAsync" path="/exception"/>
    /// <exception cref="WorkerConnectionException">Only a manager has a value, and none has answered.</exception>
    public async Task RestoreAsync(
        AssignedTask task,
        Docker.Wire.ContainerDetails container,
        WorkerIdentity identity,
        IEngine engine,
        CancellationToken ct
    )
    {
        task = task with { Container = await TaskPlaceholderExpander.FillAsync(task, identity, engine, ct) };
        var values = new TaskValueReader(task, identity, engine, getValue);
        var place = Path.Combine(folder, task.Id.ToString());
        foreach (var (kind, grant) in ListFileGrants(task.Container))
        {
            var path = container.HostConfig.Mounts?.FirstOrDefault(mount => mount.Target == grant.Target)?.Source;
            if (path is null || Path.GetDirectoryName(path) != place || File.Exists(path))
                continue;
            var value = await values.ReadExpandedAsync(kind, grant, ct);
            EnsureInMemory();
            Directory.CreateDirectory(place, OwnerOnly);
            await WriteAsync($"{path}.new", value, grant, ct);
            File.Move($"{path}.new", path);
        }
    }

    /// <summary>Gives an init container the secret variables of its spec. It has the files from the task's container.</summary>
    /// <inheritdoc cref="MountAsync" path="/exception"/>
    public Task<ContainerSpec> AddVariablesAsync(
        ContainerSpec init,
        AssignedTask task,
        WorkerIdentity identity,
        IEngine engine,
        CancellationToken ct
    ) => AddVariablesAsync(init, new TaskValueReader(task, identity, engine, getValue), ct);

    /// <summary>Removes the files of a task that has ended.</summary>
    public void Remove(TaskId task)
    {
        var place = Path.Combine(folder, task.ToString());
        if (Directory.Exists(place))
            Directory.Delete(place, recursive: true);
    }

    /// <summary>Removes the files of all tasks that this node no longer has.</summary>
    public void RemoveExcept(IReadOnlySet<TaskId> tasks)
    {
        if (!Directory.Exists(folder))
            return;
        var known = tasks.Select(t => t.ToString()).ToHashSet();
        foreach (
            var gone in Directory.EnumerateDirectories(folder).Where(d => !known.Contains(Path.GetFileName(d))).ToList()
        )
            Directory.Delete(gone, recursive: true);
    }

    private static List<(SecretKind Kind, SecretOrConfigMount Grant)> ListFileGrants(ContainerSpec spec) =>
        [
            .. spec.Secrets.Where(g => !g.IsVariable).Select(g => (SecretKind.Secret, g)),
            .. spec.Configs.Select(g => (SecretKind.Config, g)),
        ];

    private static async Task<ContainerSpec> AddVariablesAsync(
        ContainerSpec spec,
        TaskValueReader values,
        CancellationToken ct
    )
    {
        var environment = spec.Environment.ToDictionary();
        foreach (var grant in spec.Secrets.Where(g => g.IsVariable))
        {
            var value = await values.ReadExpandedAsync(SecretKind.Secret, grant, ct);

            // Checked here, because an error of the engine could quote the value.
            if (value.Contains((byte)0) || !Utf8.IsValid(value))
                throw EngineException.CreateRefused(
                    null,
                    Operation,
                    $"the secret {grant.Source} is not text, so it cannot be the variable {grant.Target}. Mount it as a file"
                );
            environment[grant.Target] = Encoding.UTF8.GetString(value).TrimEnd('\n');
        }

        return spec with
        {
            Environment = environment,
        };
    }

    private static async Task WriteAsync(string path, byte[] value, SecretOrConfigMount mount, CancellationToken ct)
    {
        File.Delete(path);
        await using (
            var file = new FileStream(
                path,
                new FileStreamOptions
                {
                    Mode = FileMode.CreateNew,
                    Access = FileAccess.Write,
                    UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                }
            )
        )
            await file.WriteAsync(value, ct);
        if (
            (mount.Uid ?? mount.Gid) is not null
            && await SystemTool.TryRunAsync("chown", [$"{mount.Uid ?? "0"}:{mount.Gid ?? "0"}", path], "", ct)
                is not { IsOk: true }
        )
            throw EngineException.CreateRefused(
                null,
                Operation,
                "its secrets and configs cannot be written: chown failed"
            );
        File.SetUnixFileMode(path, (UnixFileMode)(mount.Mode ?? ReadableByAll));
    }

    private void EnsureInMemory()
    {
        lock (_lock)
        {
            if (_isInMemory)
                return;
            Directory.CreateDirectory(folder, OwnerOnly);
            var format = new DriveInfo(folder).DriveFormat;
            var isOnDisk = format is not (Unswappable or "tmpfs");
            if (
                format != Unswappable
                && (isOnDisk || CanMountOver(folder))
                && MountAt("gantry-files", folder, Unswappable, DataOnly, "mode=0700") != 0
                && isOnDisk
            )
                throw EngineException.CreateRefused(
                    null,
                    Operation,
                    $"its secrets and configs cannot be written: no file system in memory can be mounted at {folder}: {Marshal.GetLastPInvokeErrorMessage()}"
                );
            _isInMemory = true;
        }
    }

    // Not over existing files, which could no longer be removed. And only within a shared mount, as
    // systemd makes /run: below another one, such as a container's volume, the engine might not see it.
    private static bool CanMountOver(string folder) =>
        !Directory.EnumerateFileSystemEntries(folder).Any()
        && File.ReadLines("/proc/self/mountinfo")
            .Select(line => line.Split(" - ")[0].Split(' '))
            .Where(fields => $"{folder}/".StartsWith($"{fields[4].TrimEnd('/')}/", StringComparison.Ordinal))
            .OrderBy(fields => fields[4].Length)
            .LastOrDefault()
            is { } mount
        && mount.Skip(6).Any(tag => tag.StartsWith("shared:", StringComparison.Ordinal));

    // The container image has no mount command.
    [LibraryImport("libc", EntryPoint = "mount", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int MountAt(string source, string target, string type, nuint flags, string options);

    [LibraryImport("libc", EntryPoint = "umount2", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);

    /// <summary>Gets the values of one task's secrets and configs, and of the placeholders in them.</summary>
    private sealed class TaskValueReader(
        AssignedTask task,
        WorkerIdentity identity,
        IEngine engine,
        Func<SecretKind, string, int, CancellationToken, Task<SecretValue?>> stored
    )
    {
        // A plug-in may make a new password for each request: a task that has it in two files must find the same one in
        // both.
        private readonly Dictionary<string, byte[]> _fromPlugins = [];

        public async Task<byte[]> ReadExpandedAsync(SecretKind kind, SecretOrConfigMount mount, CancellationToken ct)
        {
            var value = await ReadAsync(kind, mount, ct);
            return mount.TemplateLabels is { } labels
                ? await SecretOrConfigTemplate.Parse(value).ExpandAsync(p => ReadAsync(p, labels, ct))
                : value;
        }

        private async Task<byte[]> ReadAsync(SecretKind kind, SecretOrConfigMount mount, CancellationToken ct)
        {
            if (mount.Driver is not { } driver)
            {
                return (await stored(kind, mount.Source, mount.Version, ct))?.Bytes
                    ?? throw EngineException.CreateRefused(
                        null,
                        Operation,
                        $"version {mount.Version} of the {SecretKindNames.Format(kind)} {mount.Source} no longer exists"
                    );
            }

            if (_fromPlugins.TryGetValue(mount.Source, out var known))
                return known;
            var request = new SecretProviderRequest(
                mount.Source,
                driver.SecretLabels,
                task.Container.Hostname,
                $"{task.ServiceId}",
                $"{task.Stack}_{task.Service}",
                driver.ServiceLabels,
                $"{task.Id}",
                task.ContainerName,
                task.Image,
                $"{identity.Id}"
            );
            return _fromPlugins[mount.Source] = await engine.GetSecretAsync(driver.Name, request, ct);
        }

        // The deploy has checked the template, unless it comes from a plug-in. The message has only the line: the text
        // is a secret's.
        private async Task<byte[]> ReadAsync(
            TemplatePlaceholder placeholder,
            IReadOnlyDictionary<string, string> labels,
            CancellationToken ct
        )
        {
            if (placeholder.FindGrant(task.Container) is var (kind, mount))
                return await ReadAsync(kind, mount, ct);
            var text = placeholder switch
            {
                { Kind: TemplatePlaceholderKind.Text } => placeholder.Name,
                { Kind: TemplatePlaceholderKind.Field } => (
                    await TaskPlaceholderExpander.GetValuesAsync(task, identity, engine, ct)
                )[placeholder.Name],
                { Kind: TemplatePlaceholderKind.Label } => labels.GetValueOrDefault(placeholder.Name),
                { Kind: TemplatePlaceholderKind.Labels } =>
                    $"map[{string.Join(' ', labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => $"{l.Key}:{l.Value}"))}]",
                { Kind: TemplatePlaceholderKind.Variable } => task.Container.Environment.GetValueOrDefault(
                    placeholder.Name,
                    ""
                ),
                _ => null,
            };
            return Encoding.UTF8.GetBytes(
                text
                    ?? throw EngineException.CreateRefused(
                        null,
                        Operation,
                        $"line {placeholder.Line} of a secret or config has an unknown template"
                    )
            );
        }
    }
}
