using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.UnitTests.Manager.Features.Access.Users;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Delivery.Images;

/// <summary>Deploys of an image that came from no registry.</summary>
public sealed class LocalImageDeployTests : IAsyncLifetime
{
    private const string Name = "shop/web:latest";
    private const string Compose = "services: {web: {image: docker.io/shop/web}}";

    private static readonly string InRegistry = CreateId('f');

    private ApiRig _rig = null!;
    private int _lookups;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private ServiceRevision Running =>
        _rig.Store.Current.FindService("shop", "web") is { } service
            ? _rig.Store.Current.FindRevision(service.Id, service.Revision)!
            : throw new InvalidOperationException("It is not deployed.");

    public async ValueTask InitializeAsync()
    {
        _rig = await ApiRig.StartAsync();
        _rig.Worker = command =>
        {
            if (command is NodeCommand.ResolveImage)
                Interlocked.Increment(ref _lookups);
            return ScriptedWorker.ResolveImages(command, InRegistry);
        };
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData("", 0, '1')]
    [InlineData(", pull_policy: always", 1, 'f')]
    public async Task A_registry_is_asked_for_its_name_only_by_the_pull_policy(string policy, int lookups, char runs)
    {
        await DeployAsync(ApiRig.Compose(Compose), local: '1');

        var request = ApiRig.Compose(Compose.Replace("}}", $"{policy}}}}}", StringComparison.Ordinal));
        await DeployAsync(request with { ResolveImage = ImageTagResolutionMode.Always });

        Assert.Equal((lookups, CreateId(runs)), (_lookups, ImageReferenceParser.GetIdOrDigest(Running.ImageIdentity!)));
    }

    [Fact]
    public async Task No_registry_is_asked_for_its_name_when_another_service_begins_to_use_it()
    {
        await DeployAsync(ApiRig.Compose(Compose), local: '1');

        var request = ApiRig.Compose($"services: {{web: {{image: docker.io/shop/web}}, worker: {{image: '{Name}'}}}}");
        await DeployAsync(request with { ResolveImage = ImageTagResolutionMode.Always });

        Assert.Equal(0, _lookups);
        Assert.Equal(
            [CreateId('1'), CreateId('1')],
            _rig.Store.Current.Services.Select(service => service.Spec.Container.BuiltImage)
        );
    }

    /// <param name="day">When the image with the name was made. The one that runs is of day 2.</param>
    /// <param name="keepsFiles">As in a change of a variable.</param>
    [Theory]
    [InlineData(ImageOrigin.Built, 3, false, null, '2')]
    [InlineData(ImageOrigin.Built, 1, false, null, '1')]
    [InlineData(ImageOrigin.Sent, 3, false, null, '2')]
    [InlineData(ImageOrigin.Built, 3, true, null, '1')]
    [InlineData(ImageOrigin.Built, 3, false, '1', '1')]
    public async Task A_newer_image_on_a_node_is_deployed_unless_the_client_has_the_image(
        ImageOrigin origin,
        int day,
        bool keepsFiles,
        char? local,
        char runs
    )
    {
        await DeployAsync(ApiRig.Compose(Compose), local: '1');
        await ReportAsync(
            CreateImage('1', ImageOrigin.Sent, day: 2),
            CreateImage('2', origin, day) with
            {
                Tags = [Name],
            }
        );

        await DeployAsync(ApiRig.Compose(Compose) with { KeepsFiles = keepsFiles }, local);

        Assert.Equal(CreateId(runs), Running.ImageIdentity);
    }

    [Fact]
    public async Task A_service_that_is_built_on_a_node_follows_the_name_back_to_an_earlier_build()
    {
        await DeployAsync(ApiRig.Compose(Compose), local: '1');
        await DeployAsync(ApiRig.Compose(Compose), local: '2');
        await ReportAsync(
            CreateImage('1', ImageOrigin.Built, day: 1) with
            {
                Tags = [Name],
            },
            CreateImage('2', ImageOrigin.Built, day: 2)
        );

        await DeployAsync(ApiRig.Compose(Compose));

        Assert.Equal(CreateId('1'), Running.ImageIdentity);
    }

    [Theory]
    [InlineData('1', false)]
    [InlineData('2', true)]
    public async Task A_deployer_is_told_about_a_new_build_on_a_node_but_cannot_deploy_it(char named, bool isTold)
    {
        await DeployAsync(ApiRig.Compose(Compose), local: '1');
        await ReportAsync(
            CreateImage('1', ImageOrigin.Built, day: 1),
            CreateImage(named, ImageOrigin.Built, day: 2) with
            {
                Tags = [Name],
            }
        );
        var deployer = ("Authorization", await UserTests.CreateTokenAsync(_rig, "dora", "deployer:shop"));

        using var response = await _rig.DeployAsync("shop", Compose, headers: deployer);

        var change = await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse);
        Assert.Equal(
            isTold,
            change.Warnings.Any(warning => warning.Contains("needs the role operator", StringComparison.Ordinal))
        );
        Assert.Equal(CreateId('1'), Running.ImageIdentity);
    }

    [Theory]
    [InlineData("Web", "shop-web")]
    [InlineData("web_", "gantry-[0-9a-f]{12}")]
    [InlineData("a._b", "gantry-[0-9a-f]{12}")]
    public async Task The_image_of_a_build_has_a_name_that_Docker_accepts(string service, string image)
    {
        var request = ApiRig.Compose($"services: {{{service}: {{build: .}}}}");
        var built = new Dictionary<string, string> { [service] = CreateId('1') };

        using var response = await _rig.DeployAsync(
            "shop",
            request with
            {
                Bundle = request.Bundle with { BuiltImages = built },
            }
        );

        Assert.Matches(
            $"^{image}$",
            Assert.Single(_rig.Store.Current.FindNewestRevision("shop")!.Services).Container.Image
        );
    }

    [Fact]
    public async Task An_image_that_was_sent_for_a_command_is_not_released_by_a_later_deploy()
    {
        await DeployAsync(ApiRig.Compose(Compose), local: '1');
        var kept = KeptImageName.Format(new("shop", "web"), CreateId('2'));
        await ReportAsync(
            CreateImage('1', ImageOrigin.Sent, day: 1),
            CreateImage('2', ImageOrigin.Sent, day: 2) with
            {
                Tags = [Name, kept],
            }
        );

        await DeployAsync(ApiRig.Compose(Compose) with { ResolveImage = ImageTagResolutionMode.Always });

        Assert.Equal(CreateId('1'), Running.ImageIdentity);
    }

    [Fact]
    public async Task A_client_is_warned_if_its_image_is_older_than_the_one_that_runs()
    {
        await ReportAsync(CreateImage('1', ImageOrigin.Sent, day: 1), CreateImage('2', ImageOrigin.Sent, day: 2));
        await DeployAsync(ApiRig.Compose(Compose), local: '2');

        var change = await DeployAsync(ApiRig.Compose(Compose), local: '1');

        Assert.Contains(change.Warnings, warning => warning.Contains("was built before", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData('1', "sources")]
    [InlineData('2', "")]
    public async Task A_built_image_that_no_node_has_counts_as_changed(char onNode, string hash)
    {
        var inputs = new Dictionary<string, string> { ["web"] = "sources" };
        await DeployAsync(
            ApiRig.Compose("services: {web: {build: .}}") with
            {
                BuildInputs = inputs,
            },
            '1',
            isBuilt: true
        );
        await ReportAsync(CreateImage(onNode, ImageOrigin.Sent, day: 1));

        Assert.Equal(hash, Assert.Single((await _rig.CallAsync(StackApi.GetInputs.Bind("shop"))).Builds).InputHash);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_service_with_the_ID_of_an_engine_keeps_its_containers_when_the_same_content_is_deployed(
        bool isBuilt
    )
    {
        await DeployAsync(ApiRig.Compose(Compose), local: 'e', isBuilt);
        var before = Running with { ImageContent = CreateId('1') };
        await _rig.Store.UpdateAsync(tx => tx.Put(before), Ct);

        await DeployAsync(ApiRig.Compose(Compose), local: '1', isBuilt);
        Assert.Equal(before.Hash, Running.Hash);

        await DeployAsync(ApiRig.Compose(Compose), local: '2', isBuilt);
        Assert.Equal(CreateId('2'), Running.ImageIdentity);
    }

    private static string CreateId(char digit) => $"sha256:{new string(digit, 64)}";

    private static NodeImage CreateImage(char digit, ImageOrigin origin, int day) =>
        new($"sha256:engine{digit}", 1)
        {
            ContentId = CreateId(digit),
            Origin = origin,
            CreatedAt = DateTimeOffset.UnixEpoch.AddDays(day),
        };

    private async Task ReportAsync(params NodeImage[] images) =>
        await _rig.Store.UpdateAsync(tx => tx.Put(new ImageInventory(tx.State.Nodes.Single().Id, images)), Ct);

    private async Task<StackChangeResponse> DeployAsync(DeployRequest request, char? local = null, bool isBuilt = false)
    {
        Dictionary<string, string> images = local is { } digit ? new() { ["web"] = CreateId(digit) } : [];
        var bundle = isBuilt
            ? request.Bundle with
            {
                BuiltImages = images,
            }
            : request.Bundle with
            {
                LocalImages = images,
            };
        using var response = await _rig.DeployAsync("shop", request with { Bundle = bundle });
        var change = await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse);
        await _rig.WaitUntilAsync(state =>
            state.Deployments.All(deployment => deployment.State == DeploymentState.Succeeded)
        );
        return change;
    }
}
