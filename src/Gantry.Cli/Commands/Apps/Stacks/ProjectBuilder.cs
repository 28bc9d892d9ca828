using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Builds the images of a project for a deploy, or ahead of one.</summary>
/// <param name="inputs">Null if the cluster was not asked.</param>
internal sealed class ProjectBuilder(CommandContext context, StackSpec stack, Bundle bundle, DeployInputs? inputs)
{
    private readonly ProjectMemoryFile _memory = new(context.Environment);

    /// <summary>Builds what the mode asks for. The results of <c>gantry build</c> are used if their sources are unchanged.</summary>
    /// <param name="skipped">Services that the command leaves as they are deployed.</param>
    /// <param name="isDryRun">Gives each changed service an ID that stands for its future image.</param>
    /// <returns>The IDs of the new images, and the hashes of the sources, both by service.</returns>
    public async Task<BuildResults> BuildForDeployAsync(
        BuildMode mode,
        IReadOnlyCollection<string> skipped,
        bool isDryRun,
        CancellationToken ct
    )
    {
        var candidates = stack
            .Services.Where(service => service.Build is not null && !skipped.Contains(service.Name))
            .ToList();
        if (mode == BuildMode.Never || candidates is [] || (mode == BuildMode.IfChanged && inputs is null))
            return BuildResults.None;

        var hashes = ComputeHashes(candidates, ct);
        if (mode == BuildMode.Always)
            return new BuildResults(await BuildAsync(candidates, change: null, ct), hashes);

        var planner = new BuildPlanner(stack, inputs!.Builds, hashes);
        var ids = await FindPreparedAsync(candidates, hashes, ct);
        var changed = planner.ListChanged().FindAll(service => !ids.ContainsKey(service.Name));
        var built = planner.ListBuilt().Select(service => service.Name).Union(ids.Keys).ToList();
        if (!context.IsQuiet && ids.Count == 0)
            planner.ListNotes().ForEach(context.Printer.WriteNote);
        var fresh = isDryRun ? PlanBuilds(changed, hashes) : await BuildAsync(changed, change: null, ct);
        foreach (var (service, id) in fresh)
            ids[service] = id;
        return new BuildResults(ids, built.ToDictionary(name => name, name => hashes[name]));
    }

    /// <summary>Builds services, and remembers the images for the next deploy from this machine.</summary>
    /// <param name="change">Applies the options of the command.</param>
    public async Task PrepareAsync(List<ServiceSpec> services, Func<BuildSpec, BuildSpec> change, CancellationToken ct)
    {
        var hashes = ComputeHashes(services, ct);
        var ids = await BuildAsync(services, change, ct);
        var builds = services.Select(service => new RememberedBuild(
            service.Container.Image,
            hashes[service.Name],
            ids[service.Name]
        ));
        _memory.Update(memory => memory with { Builds = [.. builds.UnionBy(memory.Builds, build => build.Image)] });
    }

    private Dictionary<string, string> PlanBuilds(List<ServiceSpec> services, Dictionary<string, string> hashes)
    {
        var names = services.ConvertAll(service => service.Name);
        if (names is [_, ..])
            context.Printer.WriteNote($"A deploy would build {string.Join(", ", names)}.");
        return names.ToDictionary(name => name, name => $"sha256:{hashes[name]}");
    }

    private Task<Dictionary<string, string>> BuildAsync(
        List<ServiceSpec> services,
        Func<BuildSpec, BuildSpec>? change,
        CancellationToken ct
    )
    {
        var builder = new ImageBuilder(context.Environment, context.IsQuiet)
        {
            NodeArchitectures = inputs?.Architectures ?? [],
            SecretVariables = ReadSecretVariables(),
        };
        var changed = stack.Services.Select(service =>
            service.Build is { } build && change is not null ? service with { Build = change(build) } : service
        );
        return builder.RunAsync(
            stack with
            {
                Services = [.. changed],
            },
            [.. services.Select(service => service.Name)],
            bundle.ProjectDirectory!,
            ct
        );
    }

    // The docker command sees neither .env nor the stored variables.
    private Dictionary<string, string> ReadSecretVariables()
    {
        var sources = stack
            .Services.SelectMany(service => service.Build?.Secrets ?? [])
            .Select(secret => secret.Source);
        var names = stack.Secrets.IntersectBy(sources, secret => secret.Name).Select(secret => secret.Environment);
        var values = BundleFileClassifier.ReadVariables(bundle with { StoredVariables = inputs?.Variables }).Values;
        return values.IntersectBy(names, variable => variable.Key).ToDictionary();
    }

    private async Task<Dictionary<string, string>> FindPreparedAsync(
        List<ServiceSpec> services,
        Dictionary<string, string> hashes,
        CancellationToken ct
    )
    {
        var remembered = _memory.Load().Builds;
        Dictionary<string, string> ids = [];
        foreach (var service in services)
        {
            if (
                remembered.FirstOrDefault(build =>
                    build.Image == service.Container.Image && build.Input == hashes[service.Name]
                ) is
                { } prepared
            )
                ids[service.Name] = prepared.Id;
        }

        var present = await new LocalDocker(context.Environment).FindAsync([.. ids.Values.Distinct()], ct);
        return ids.Where(pair => present.Any(image => image.Id == pair.Value)).ToDictionary();
    }

    private Dictionary<string, string> ComputeHashes(List<ServiceSpec> services, CancellationToken ct)
    {
        var hasher = new BuildInputHasher(bundle.ProjectDirectory!, root: null);
        var composeFiles = bundle
            .ComposeFiles.Select(file => Path.GetFullPath(file.Path, context.Environment.WorkingDirectory))
            .ToHashSet();
        Dictionary<string, string> hashes = [];
        try
        {
            foreach (var service in BuildOrder.Sort(stack.Services))
            {
                // An image changes with those that it is built from.
                var bases = BuildOrder.ListBases(service).Select(hashes.GetValueOrDefault);
                hashes[service.Name] = StableHash.ComputeSha256Hex(
                    string.Join(' ', [hasher.Compute(service.Build!, composeFiles, ct), .. bases])
                );
            }
        }
        catch (IOException ex)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot read a build context: {ex.Message}",
                "Exclude the file in .dockerignore, or deploy with --no-build.",
                ex
            );
        }

        return services.ToDictionary(service => service.Name, service => hashes[service.Name]);
    }
}
