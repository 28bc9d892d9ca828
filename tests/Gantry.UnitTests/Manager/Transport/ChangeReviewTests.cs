using System.Text;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Users;
using Gantry.Testing;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>Tests the dry runs that describe a change for a person.</summary>
public sealed class ChangeReviewTests
{
    private const string Shop = "services: {web: {image: web:1}}";

    private static readonly string[] Areas =
    [
        "stacks",
        "services",
        "tasks",
        "secrets",
        "configs",
        "certificates",
        "users",
        "groups",
        "credentials",
        "me",
        "nodes",
        "join-tokens",
    ];

    // Jobs and uploads belong to other features.
    private static readonly string[] OtherEndings =
    [
        "/runs",
        "/runs/cancel",
        "/run-once",
        "/suspend",
        "{service}/resume",
        "/chunks",
        "/key",
        "/v1/tasks",
    ];

    [Fact]
    public async Task Each_change_announces_its_own_effects_without_a_command_and_changes_nothing()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        var routes = ApiRoute
            .ListAll(rig)
            .Where(route => route.Rule.IsChange && Areas.Contains(route.Pattern.Split('/')[2]))
            .Where(route => !OtherEndings.Any(ending => route.Pattern.EndsWith(ending, StringComparison.Ordinal)));
        var (revision, reviewed) = (rig.Store.Current.Revision, 0);

        foreach (var route in routes)
        {
            using var dryRun = await rig.SendAsync(route.Method, $"{route.Path}?dryRun=true", route.Body);
            using var response = await rig.SendAsync(
                route.Method,
                $"{route.Path}?dryRun=true",
                route.Body,
                ("Prefer", ChangeReview.Preference)
            );
            Assert.True(dryRun.IsSuccessStatusCode == response.IsSuccessStatusCode, $"{route}: {response.StatusCode}");
            if (!response.IsSuccessStatusCode)
                continue;

            var review = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ChangeReview);
            var text = $"{route}: {review.Risk}: {string.Join(' ', review.Effects)}";
            TestContext.Current.TestOutputHelper!.WriteLine(text);
            Assert.True(review.Effects.Count > 0 && !review.Effects.Contains(route.Rule.Summary), text);
            Assert.DoesNotMatch("gantry | --", text);
            Assert.True(review.Risk == ChangeRisk.Loss == review.Subject is not null, text);
            Assert.False(response.Headers.Contains(ChangeProgress.Header), text);
            reviewed++;
        }

        Assert.InRange(reviewed, 40, int.MaxValue);
        Assert.Equal(revision, rig.Store.Current.Revision);
    }

    [Fact]
    public async Task The_risk_of_a_change_follows_from_what_it_takes_away()
    {
        await using var rig = await StartAsync();
        (ApiRequest Request, ChangeRisk Risk)[] cases =
        [
            (ServiceApi.Scale.Bind("web", new(3)), ChangeRisk.None),
            (ServiceApi.Scale.Bind("web", new(0)), ChangeRisk.Disruption),
            (ServiceApi.Restart.Bind("web"), ChangeRisk.None),
            (ServiceApi.Update.Bind("web", new("web:2")), ChangeRisk.Disruption),
            (StackApi.Deploy.Bind("blog", ApiRig.Compose(Shop)), ChangeRisk.None),
            (
                StackApi.Deploy.Bind(
                    "shop",
                    ApiRig.Compose("services: {web: {image: web:1}, db: {image: db:1}}") with
                    {
                        KeepsFiles = true,
                    }
                ),
                ChangeRisk.None
            ),
            (StackApi.Stop.Bind("shop"), ChangeRisk.Disruption),
            (StackApi.Remove.Bind("shop"), ChangeRisk.Loss),
        ];

        foreach (var (request, risk) in cases)
            Assert.Equal((request.Path, risk), (request.Path, (await rig.CallAsync(request.AsReview())).Risk));
    }

    [Fact]
    public async Task Only_the_review_of_a_stack_has_a_tag_and_its_change_accepts_that()
    {
        await using var rig = await StartAsync();
        var stop = StackApi.Stop.Bind("shop");

        var tag = (await rig.CallAsync(stop.AsReview())).Tag;

        Assert.Null((await rig.CallAsync(ServiceApi.Restart.Bind("web").AsReview())).Tag);
        Assert.NotNull(tag);
        await rig.CallAsync(stop.ExpectETag(tag));
    }

    [Fact]
    public async Task Pasted_files_say_that_they_replace_a_stack_of_their_name()
    {
        await using var rig = await StartAsync();

        var review = await rig.CallAsync(
            StackApi
                .Deploy.Bind("shop", ApiRig.Compose("services: {web: {image: web:1}, db: {image: db:1}}"))
                .AsReview()
        );

        Assert.Equal(ChangeRisk.Disruption, review.Risk);
        Assert.Contains("exists already", review.Effects[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Variables_that_no_service_uses_are_announced_as_stored()
    {
        await using var rig = await StartAsync();

        var review = await rig.CallAsync(
            StackApi.ChangeVariables.Bind("shop", new() { EnvFile = "A=1\nB=2" }).AsReview()
        );

        Assert.Equal(ChangeRisk.None, review.Risk);
        Assert.Equal(["These variables of shop are stored: A, B.", "No service of shop changes."], review.Effects);
    }

    [Fact]
    public async Task The_removal_of_a_stack_names_what_the_next_one_inherits()
    {
        await using var rig = await StartAsync();
        RoleGrant[] roles = [new(Role.Deployer, "shop")];
        await rig.CallAsync(StackApi.ChangeVariables.Bind("shop", new() { EnvFile = "A=1" }));
        await rig.CallAsync(
            SecretApi.Put(SecretKind.Secret).Bind("shop_key", new("s3cret"u8.ToArray()) { Stack = "shop" })
        );
        await rig.CallAsync(UserApi.Put.Bind("dora", new(roles)));
        await rig.CallAsync(
            UserApi.CreateCredential.Bind(new CreateCredentialRequest(CredentialKind.Token, "ci-shop", "dora", roles))
        );

        var review = await rig.CallAsync(StackApi.Remove.Bind("shop").AsReview());

        Assert.Equal("shop", review.Subject);
        Assert.Matches("variables.*shop_key.*dora.*ci-shop", string.Join(' ', review.Effects));
    }

    [Fact]
    public async Task A_repeated_request_names_the_same_progress_also_after_a_restart()
    {
        await using var rig = await StartAsync();
        var scale = ServiceApi.Scale.Bind("web", new(2)).MakeRepeatable();

        using var first = await rig.SendAsync(scale);
        using var second = await rig.SendAsync(scale);
        await rig.RestartApiAsync();
        using var third = await rig.SendAsync(scale);

        var paths = new[] { first, second, third }.SelectMany(response =>
            response.Headers.GetValues(ChangeProgress.Header)
        );
        var progress = new ApiRequest<ChangeProgress>(HttpMethod.Get, Assert.Single(paths.Distinct()));
        await rig.WaitUntilFinishedAsync();
        Assert.Equal(ChangeProgressState.Succeeded, (await rig.CallAsync(progress)).State);
    }

    [Fact]
    public async Task The_drain_of_the_only_node_is_refused_until_its_outage_is_accepted()
    {
        await using var rig = await StartAsync();

        var refusal = await RefuseAsync(
            rig,
            NodeApi.Update.Bind("n1", new(Model.Nodes.NodeAvailability.Drain)).AsReview()
        );
        var action = refusal.NextStep!.Action!;
        var forced = new ApiRequest<NodeItem>(new(action.Method!), action.Path)
        {
            Body = Encoding.UTF8.GetBytes(action.Body!),
        };

        Assert.DoesNotMatch("gantry | --", refusal.Reason);
        Assert.Contains(
            "stops shop_web",
            (await rig.CallAsync(forced.AsReview())).Effects[0],
            StringComparison.Ordinal
        );
        await rig.CallAsync(forced);
        await rig.WaitUntilAsync(state => state.CountReservingTasks(state.FindNode("n1")!.Id) == 0);
        Assert.Equal(ChangeProgressState.Succeeded, (await rig.CallAsync(NodeApi.GetDrainProgress.Bind("n1"))).State);
    }

    [Fact]
    public async Task A_label_of_a_node_loses_the_spaces_around_its_name_and_value()
    {
        await using var rig = await ApiRig.StartAsync();

        var node = await rig.CallAsync(
            NodeApi.Update.Bind("n1", new(LabelAdd: new Dictionary<string, string> { ["rack "] = " 7" }))
        );

        Assert.Equal(new("rack", "7"), Assert.Single(node.Labels));
    }

    [Fact]
    public async Task A_secret_whose_name_no_file_could_use_is_not_stored()
    {
        await using var rig = await ApiRig.StartAsync();

        await RefuseAsync(rig, SecretApi.Put(SecretKind.Secret).Bind("shop_my key", new("s3cret"u8.ToArray())));

        Assert.Empty(rig.Store.Current.Secrets);
    }

    [Theory]
    [InlineData("services: {web: {image: web:1, env_file: ./conf/web.env}}", "conf/web.env", "")]
    [InlineData("services: {web: {image: 'web:${TAG:?}'}}", ".env", "")]
    [InlineData("{services: {web: {image: web:1, configs: [c]}}, configs: {c: {file: ./app.conf}}}", "app.conf", "")]
    [InlineData(
        "{services: {web: {image: web:1, secrets: [k]}}, secrets: {k: {x-gantry: {stored: true}}}}",
        "",
        "shop_k"
    )]
    [InlineData("{services: {web: {image: web:1, secrets: [k]}}, secrets: {k: {external: true}}}", "", "k")]
    public async Task A_refused_deploy_names_what_it_lacks(string compose, string files, string secrets)
    {
        await using var rig = await ApiRig.StartAsync();

        var refusal = await RefuseAsync(rig, StackApi.Deploy.Bind("shop", ApiRig.Compose(compose)).AsReview());

        Assert.Equal(
            (files, secrets),
            (string.Join(',', refusal.MissingFiles), string.Join(',', refusal.MissingSecrets))
        );
    }

    [Theory]
    [InlineData("environment: {PW: '${PW}'}")]
    [InlineData("env_file: .env")]
    public async Task A_value_that_the_editors_env_file_cuts_gets_one_warning(string use)
    {
        await using var rig = await ApiRig.StartAsync();
        var bundle = ApiRig.Compose($"services: {{web: {{image: web:1, {use} }} }}").Bundle with
        {
            Files = [new BundleFile(".env", "PW=Xy7$kQ9z\n")],
            EnvFile = ".env",
        };

        var review = await rig.CallAsync(StackApi.Deploy.Bind("shop", new(bundle)).AsReview());

        Assert.Single(review.Change!.Warnings, warning => warning.Contains("loses a part", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_route_is_refused_if_its_certificate_is_for_another_host()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(IngressApi.PutCertificate.Bind("own", TestCertificate.Create("*.shop.test")));

        await rig.CallAsync(Deploy("www.shop.test"));
        var refusal = await RefuseAsync(rig, Deploy("blog.test"));

        Assert.Contains("not for blog.test", refusal.Reason, StringComparison.Ordinal);

        static ApiRequest<StackChangeResponse> Deploy(string host) =>
            StackApi.Deploy.Bind(
                "shop",
                ApiRig.Compose(
                    $"services: {{web: {{image: web:1, x-gantry: {{ingress: {{host: {host}, port: 80, tls: own}} }} }} }}"
                )
            );
    }

    private static Task<ApiException> RefuseAsync<T>(ApiRig rig, ApiRequest<T> request) =>
        Assert.ThrowsAsync<ApiException>(() => rig.CallAsync(request));

    private static async Task<ApiRig> StartAsync()
    {
        var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        return rig;
    }
}
