using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.ProjectFiles;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>
/// Keeps the files of Compose projects in the blob store. A stack can use only the chunks that were uploaded for it, so
/// knowing a digest gives no access to a file.
/// </summary>
internal sealed class ProjectFileStore(StateStore store, BlobStore blobs, PushLeases leases, BlobReplicas replicas)
{
    private const int MaxNamesShown = 10;
    private const int MaxPackBytes = 4 << 20;

    /// <summary>A smaller list of files costs less than its outline saves.</summary>
    private const int MinOutlinedBytes = 32 << 10;

    /// <exception cref="ChangeRefusedException">The blob store is full.</exception>
    public Task AddPackAsync(string stack, byte[] pack, CancellationToken ct) =>
        TranslateErrorsAsync(WriteAsync(GetPackLease(stack), pack, ct));

    /// <summary>Adds those chunks that the stack lacks, for files that are on this manager.</summary>
    /// <exception cref="ChangeRefusedException">The blob store is full.</exception>
    public async Task AddMissingAsync(
        string stack,
        IEnumerable<string> chunks,
        Func<string, byte[]> read,
        CancellationToken ct
    )
    {
        var missing = await ListMissingAsync(stack, chunks, ct);
        var (batch, bytes) = (new List<(string, byte[] Content)>(), 0);
        foreach (var chunk in missing)
        {
            batch.Add((chunk, read(chunk)));
            bytes += batch[^1].Content.Length;
            if (bytes < MaxPackBytes && chunk != missing[^1])
                continue;
            await AddPackAsync(stack, ChunkPacks.CreatePack(batch), ct);
            (batch, bytes) = ([], 0);
        }
    }

    /// <summary>Reads trees of a stack, by digest. It omits those that are lost.</summary>
    public async Task<Dictionary<string, ProjectTree>> ReadAsync(
        string stack,
        IEnumerable<string?> digests,
        CancellationToken ct
    )
    {
        Dictionary<string, ProjectTree> trees = [];
        foreach (var digest in digests.OfType<string>().Distinct())
        {
            if (
                store.Current.FindTree(stack, digest) is { } stored
                && stored.Packs.All(pack => blobs.FindSize(pack) is not null)
                && await blobs.ReadTreeAsync(digest, ct) is { } tree
            )
                trees[digest] = stored.MarkTracked(tree);
        }

        return trees;
    }

    /// <summary>Describes the large trees that a stack mounts.</summary>
    public async Task<List<TreeOutline>> OutlineAsync(string stack, CancellationToken ct)
    {
        var large = MountResolution
            .ListDeployed(store.Current, stack)
            .Select(use => use.Mount.Tree)
            .Where(digest => digest is not null && blobs.FindSize(digest) >= MinOutlinedBytes);
        return [.. (await ReadAsync(stack, large, ct)).Select(tree => TreeOutline.FromTree(tree.Key, tree.Value))];
    }

    /// <summary>Gives each source that has a patch its tree.</summary>
    /// <exception cref="ChangeRefusedException">A patch does not fit.</exception>
    public async Task<List<ProjectSource>> ApplyPatchesAsync(
        string stack,
        IReadOnlyList<ProjectSource> sources,
        CancellationToken ct
    )
    {
        var bases = await ReadAsync(stack, sources.Select(source => source.Patch?.Base), ct);
        var (patched, files) = (new List<ProjectSource>(), 0);
        foreach (var source in sources)
        {
            var tree =
                source.Patch is { } patch && bases.TryGetValue(patch.Base, out var old) ? patch.ApplyTo(old) : null;
            files += tree?.Files.Count ?? 0;
            if (source.Patch is not null && (tree is null || files > ProjectTree.MaxFiles))
                throw new ChangeRefusedException(
                    $"The list of the files in {source.Path} does not fit what is deployed. Deploy again."
                );
            patched.Add(tree is null ? source : source with { Tree = tree, Patch = null });
        }

        return patched;
    }

    /// <summary>Stores trees on a majority of the managers.</summary>
    /// <returns>The records that the deploy must commit.</returns>
    /// <exception cref="ChangeRefusedException">Chunks are missing, or the managers cannot store them.</exception>
    public async Task<List<StoredProjectTree>> StoreAsync(ResolvedProjectMounts project, CancellationToken ct)
    {
        if (project.Trees.Count == 0)
            return [];

        var stack = project.Stack.Name;
        ChunkPacks? packs = null;
        List<StoredProjectTree> records = [];
        foreach (var (digest, tree) in project.Trees)
        {
            var used = await FindPacksAsync(stack, digest, ct)
                ?? ListPacks(tree, packs ??= await OpenPacksAsync(stack, ct));
            records.Add(
                new StoredProjectTree(stack, digest, used)
                {
                    TrackedBits = StoredProjectTree.EncodeTracked(tree),
                    Volume = project
                        .Stack.Services.SelectMany(service => service.Container.Mounts)
                        .FirstOrDefault(mount => mount.IsProjectVolume() && mount.GetTrees().Contains(digest))
                        ?.Source,
                }
            );
            leases.Hold(GetTreeLease(stack), [digest]);
            if (!await blobs.VerifyAsync(digest, ct))
                await TranslateErrorsAsync(WriteAsync(GetTreeLease(stack), tree.ToBytes(), ct));
        }

        await TranslateErrorsAsync(
            replicas.WaitForMajorityAsync([.. records.SelectMany(record => record.GetBlobs())], ct)
        );
        return records;
    }

    /// <summary>Adds to the report of a deploy what only the stored files tell. Call it after the commit.</summary>
    public async Task<StackChangeReport> CompleteAsync(
        StackChangeReport report,
        ResolvedProjectMounts project,
        CancellationToken ct
    )
    {
        if (project.Trees.Count == 0)
            return report;
        if (report.IsDryRun)
        {
            var plan = report.Plan(false) is { } found ? await CompletePlanAsync(found, project, ct) : null;
            return report with { Plan = _ => plan };
        }

        // A stack that is deployed every few minutes would otherwise keep all its blobs.
        var (stack, referenced) = (project.Stack.Name, store.Current.GetReferencedBlobs());
        leases.Release(GetPackLease(stack), referenced);
        leases.Release(GetTreeLease(stack), referenced);
        return FindBackupWarning(stack) is { } warning
            ? report with
            {
                Warnings = [.. report.Warnings, warning],
            }
            : report;
    }

    /// <summary>Adds the missing chunks to a plan, and the changed files to each of its services.</summary>
    private async Task<StackChangePlan> CompletePlanAsync(
        StackChangePlan plan,
        ResolvedProjectMounts project,
        CancellationToken ct
    )
    {
        List<ProjectTree> added = [];
        foreach (var (digest, tree) in project.Trees)
        {
            if (await FindPacksAsync(plan.Stack, digest, ct) is null)
                added.Add(tree);
        }

        var missing = added is []
            ? []
            : await ListMissingAsync(plan.Stack, added.SelectMany(tree => tree.GetChunks()), ct);
        List<PlannedServiceChange> services = [];
        foreach (var service in plan.Services)
        {
            var changes = await DiffAsync(project, service.Service, ct);
            services.Add(
                changes.Count == 0
                    ? service
                    : service with
                    {
                        Reasons = [.. service.Reasons, $"files: {ProjectPath.FormatList(changes, MaxNamesShown)}"],
                    }
            );
        }

        return plan with
        {
            Services = services,
            MissingChunks = missing.Count == 0 ? null : missing,
        };
    }

    /// <returns>A warning if cluster backups lack files that the stack mounts; otherwise null.</returns>
    private string? FindBackupWarning(string stack)
    {
        var state = store.Current;
        var needed = state
            .GetAll<StoredProjectTree>()
            .Where(tree => tree.Stack == stack && state.IsCurrent(tree))
            .SelectMany(tree => tree.GetBlobs());
        var hasS3 = state.FindByName<BackupSettings>(BackupSettings.Name)?.S3 is not null;
        return hasS3 || state.SelectBlobsForBackup(blobs).IsSupersetOf(needed)
            ? null
            : $"Cluster backups hold at most {ProjectTreeQueries.MaxBackupBytes >> 20} MiB of project files, and lack some of {stack}. After a restore on a new machine, deploy it again.";
    }

    // No repository of the registry can have these names.
    private static string GetPackLease(string stack) => $"packs of {stack}";

    private static string GetTreeLease(string stack) => $"trees of {stack}";

    private static List<string> ListPacks(ProjectTree tree, ChunkPacks packs) =>
        [
            .. tree.GetChunks()
                .Select(chunk =>
                    packs.FindPack(chunk)
                    ?? throw new ChangeRefusedException(
                        "Files of the project have not reached this manager. Deploy again. With the API, first upload the missingChunks of a dry run."
                    )
                )
                .Distinct(),
        ];

    private static async Task TranslateErrorsAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (RegistryException ex)
        {
            throw new ChangeRefusedException($"Cannot store the files of the project. {ex.Message}");
        }
    }

    private async Task WriteAsync(string lease, byte[] content, CancellationToken ct)
    {
        using var writer = blobs.CreateWriter(DiskBudget.Deploy);
        await writer.AppendAsync(new MemoryStream(content), store.Current.Settings.RegistryMaxBytes, ct);
        await leases.CommitAsync(lease, writer, writer.Digest);
    }

    /// <returns>Null unless the stack has stored this tree, and this manager has all its packs.</returns>
    private async Task<IReadOnlyList<string>?> FindPacksAsync(string stack, string digest, CancellationToken ct)
    {
        if (store.Current.FindTree(stack, digest) is not { Packs: var packs })
            return null;

        leases.Hold(GetPackLease(stack), packs);
        var isIntact = await packs
            .ToAsyncEnumerable()
            .AllAsync(async (pack, token) => await blobs.VerifyAsync(pack, token), ct);
        return isIntact ? packs : null;
    }

    private async Task<List<string>> ListMissingAsync(string stack, IEnumerable<string> chunks, CancellationToken ct)
    {
        var packs = await OpenPacksAsync(stack, ct);
        return [.. chunks.Where(chunk => packs.FindPack(chunk) is null).Distinct()];
    }

    private Task<ChunkPacks> OpenPacksAsync(string stack, CancellationToken ct)
    {
        var stored = store
            .Current.GetAll<StoredProjectTree>()
            .Where(tree => tree.Stack == stack)
            .SelectMany(tree => tree.Packs);
        return ChunkPacks.OpenAsync(blobs, leases.Hold(GetPackLease(stack), stored).Order(StringComparer.Ordinal), ct);
    }

    private async Task<List<string>> DiffAsync(ResolvedProjectMounts project, string service, CancellationToken ct)
    {
        var changed =
            from mount in project
                .Stack.Services.Where(spec => spec.Name == service)
                .SelectMany(spec => spec.Container.Mounts)
            join old in store.Current.FindService(project.Stack.Name, service)?.Container.Mounts ?? []
                on (mount.Source, mount.Subpath) equals (old.Source, old.Subpath)
            where old.Tree is not null && old.Tree != mount.Tree && project.Trees.ContainsKey(mount.Tree ?? "")
            select (mount, old.Tree, project.Trees[mount.Tree!]);
        List<string> paths = [];
        foreach (var (mount, digest, tree) in changed)
        {
            if (await blobs.ReadTreeAsync(digest, ct) is { } previous)
                paths.AddRange(
                    from change in tree.Diff(previous)
                    where ProjectFile.IsVisible(mount.Subpath, change.Path)
                    select $"{change.Sign}{ProjectPath.Join(mount.GetProjectRoot(), change.Path)}"
                );
        }

        return [.. paths.Distinct()];
    }
}
