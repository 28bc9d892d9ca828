using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Services.Flags;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Services;

/// <summary>The part that <c>service create</c> and <c>update</c> share: applies options to a file, and deploys it.</summary>
internal sealed class ServiceFileDeployer
{
    private readonly HashSet<string> _sharedVolumes = [];
    private readonly List<InstanceType> _types = [.. InstanceType.BuiltIn];

    /// <param name="listFlags">Gets a function that tells whether another stack has a volume.</param>
    public ServiceFileDeployer(Func<Func<string, bool>, IEnumerable<ServiceFlag>> listFlags) =>
        Flags = new ServiceFlagSet([.. listFlags(_sharedVolumes.Contains), .. SettingFlags.ListAll(_types)]);

    public ServiceFlagSet Flags { get; }

    public Option<bool> NoResolveImage { get; } =
        new("--no-resolve-image") { Description = "Do not ask the registry which image the tag stands for" };

    public Option<bool> AllowEmptyVolumes { get; } = AllowEmptyVolumesOption.Create();

    /// <param name="current">The stack as the file was read from it; null to create the stack.</param>
    /// <param name="hasNewImage">Whether the image and its registry login may have to come from this machine.</param>
    public async Task<int> RunAsync(
        CommandContext context,
        SingleServiceFile file,
        StackConfig? current,
        bool hasNewImage,
        CancellationToken ct
    )
    {
        var submitter = new ChangeSubmitter(context);
        submitter.CheckOptions();
        var volumes = await context.Api.CallAsync(VolumeApi.List, ct);
        _sharedVolumes.UnionWith(
            volumes
                .Items.Where(v => v.IsStandalone || (v.Stack is not null && v.Stack != file.StackName))
                .Select(v => v.Name)
        );
        await AddDefinedTypesAsync(context, ct);
        Flags.Apply(context, file);

        var bundle = file.ToBundle();
        var service = ComposeReader.Read(file.StackName, bundle) switch
        {
            ComposeReadResult.ValidStack read => read.Stack.Services[0],
            var failure => throw ComposeProblemReporter.ToException(
                (ComposeReadResult.ValidationFailure)failure,
                bundle
            ),
        };
        var resolve = context.Get(NoResolveImage) ? ImageTagResolutionMode.Never : ImageTagResolutionMode.Changed;
        var request = new DeployRequest(
            hasNewImage ? await AddImageAsync(context, bundle, file.StackName, service, ct) : bundle,
            ResolveImage: resolve
        )
        {
            AllowEmptyVolumes = context.Get(AllowEmptyVolumes),
            KeepsFiles = !hasNewImage,
            Origin = current?.Origin ?? StackOrigin.Service,
        };
        return await submitter.RunAsync(
            StackApi.Deploy.Bind(file.StackName, request).ExpectUnchanged(current?.Tag),
            ct
        );
    }

    // Only if necessary: reading the cluster needs a role in the whole cluster.
    private async Task AddDefinedTypesAsync(CommandContext context, CancellationToken ct)
    {
        var option = (Option<string[]>)Flags.Options.Single(option => option.Name == "--type");
        if (!context.GetAll(option).Except(_types.Select(type => type.Name)).Any())
            return;
        var cluster = await context.Api.CallAsync(ClusterApi.Get, ct);
        _types.AddRange(cluster.Types ?? []);
    }

    private async Task<Bundle> AddImageAsync(
        CommandContext context,
        Bundle bundle,
        string stack,
        ServiceSpec service,
        CancellationToken ct
    )
    {
        var host = ImageReferenceParser.GetRegistryHost(service.Container.Image);
        bundle = bundle with
        {
            RegistryLogins = await new DockerLoginReader(context.Environment).ReadLoginsAsync([host], ct),
        };
        return !context.Get(NoResolveImage) && LocalImageUploader.MayBeLocal(service)
            ? await new LocalImageUploader(context.Api, context.Printer, context.IsQuiet).AddToAsync(
                bundle,
                stack,
                [service],
                nodeArchitectures: [],
                context.IsDryRun,
                ct
            )
            : bundle;
    }
}
