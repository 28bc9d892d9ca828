using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Users;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

/// <summary>S32: tests the webhooks that code hosts send for a new image.</summary>
public sealed class WebhookTests
{
    private const string Old = "sha256:1111111111111111111111111111111111111111111111111111111111111111";
    private const string New = "sha256:2222222222222222222222222222222222222222222222222222222222222222";
    private const string Delivery = """{"action":"published","package":{"name":"web"}}""";

    private string _newest = Old;

    [Fact]
    public async Task A_signed_delivery_deploys_the_image_that_the_tag_stands_for_now()
    {
        await using var rig = await StartAsync();
        var key = await KeyAsync(rig, "deployer:shop");

        _newest = New;
        using var first = await DeliverAsync(rig, key, Delivery);
        using var repeated = await DeliverAsync(rig, key, Delivery);

        Assert.Equal(HttpStatusCode.Accepted, first.StatusCode);
        Assert.Equal(await GetDeployment(first), await GetDeployment(repeated));
        await rig.WaitUntilAsync(state => state.GetServices("shop").Single().FileSpec.Container.ImageDigest == New);
        Assert.Equal("ci", rig.Store.Current.FindStack("shop")?.UpdatedBy);

        // Another delivery without a newer image changes nothing.
        await rig.WaitUntilAsync(state => state.Deployments.All(d => d.State != DeploymentState.Running));
        using var next = await DeliverAsync(rig, key, "{}");
        Assert.Equal(
            ["shop already runs the newest images."],
            (await ApiRig.ReadAsync(next, ApiJsonContext.Default.StackChangeResponse)).Warnings
        );
    }

    [Fact]
    public async Task A_delivery_may_be_as_large_as_those_of_GitHub()
    {
        await using var rig = await StartAsync();
        var key = await KeyAsync(rig, "deployer:shop");
        _newest = New;

        using var response = await DeliverAsync(rig, key, Delivery.PadRight(25_000_000));

        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
    }

    [Fact]
    public async Task A_redeploy_goes_on_when_the_sender_gives_up_before_the_registry_answers()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var rig = await StartAsync();
        var key = await KeyAsync(rig, "deployer:shop");
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var registry = new Pipe();
        rig.Worker = _ =>
        {
            asked.TrySetResult();
            return registry.Reader.AsStream();
        };

        using (var sender = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            await sender.ConnectAsync(new UnixDomainSocketEndPoint(rig.SocketPath), ct);
            var request =
                $"POST /v1/stacks/shop/redeploy?key={key.Id} HTTP/1.1\r\nHost: localhost\r\nX-Hub-Signature-256: {ComputeSignature(key, "{}")}\r\nContent-Length: 2\r\n\r\n{{}}";
            await sender.SendAsync(Encoding.ASCII.GetBytes(request), ct);
            await asked.Task.WaitAsync(ct);

            // The server closes its side once it has noticed.
            sender.Shutdown(SocketShutdown.Send);
            Task closed = sender.ReceiveAsync(new byte[1], ct).AsTask();
            await closed.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
        }

        var answer = new NodeCommandResponse { Result = JsonElement.Parse($"\"{New}\"") };
        await answer.WriteAsync(registry.Writer.AsStream(), ct);

        await rig.WaitUntilAsync(state => state.GetServices("shop").Single().FileSpec.Container.ImageDigest == New);
    }

    [Fact]
    public async Task One_delivery_deploys_each_stack_that_gets_it()
    {
        await using var rig = await StartAsync();
        await rig.CallAsync(
            StackApi.Deploy.Bind("blog", ApiRig.Compose("services: {web: {image: 'r.example/web:1'}}"))
        );
        await rig.WhenInServiceAsync("blog", 1);
        var key = await KeyAsync(rig, "deployer");

        _newest = New;
        using var shop = await DeliverAsync(rig, key, Delivery);
        using var blog = await DeliverAsync(rig, key, Delivery, stack: "blog");

        Assert.Equal([HttpStatusCode.Accepted, HttpStatusCode.Accepted], [shop.StatusCode, blog.StatusCode]);
    }

    [Fact]
    public async Task A_delivery_needs_the_right_signature_of_a_key_that_may_deploy()
    {
        await using var rig = await StartAsync();
        var key = await KeyAsync(rig, "deployer:shop");
        var signed = ComputeSignature(key, Delivery);

        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(key, Delivery, signature: null));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(key, Delivery + " ", signed));
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(key with { Id = new CredentialId(RandomId.Parse("aaaaaaaaaaaaaaaa")) }, Delivery, signed)
        );
        Assert.StartsWith(
            "HTTP/1.1 413 ",
            await rig.SendRawAsync(
                $"POST /v1/stacks/shop/redeploy?key={key.Id} HTTP/1.1\r\nHost: localhost\r\nX-Hub-Signature-256: {signed}\r\nContent-Length: 27000000\r\nConnection: close\r\n\r\n"
            ),
            StringComparison.Ordinal
        );
        var viewer = await KeyAsync(rig, "viewer:shop");
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(viewer, Delivery, ComputeSignature(viewer, Delivery)));

        // A webhook signature authorizes no other route.
        using var other = await rig.SendAsync(
            HttpMethod.Post,
            $"/v1/stacks/shop/stop?key={key.Id}",
            Delivery,
            ("X-Caller", "nobody"),
            ("X-Hub-Signature-256", signed)
        );
        Assert.Equal(HttpStatusCode.Unauthorized, other.StatusCode);

        async Task<HttpStatusCode> StatusAsync(EncodedCredential by, string body, string? signature)
        {
            using var response = await DeliverAsync(rig, by, body, signature ?? "");
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task A_delivery_for_an_unknown_key_is_refused_before_its_body_is_asked_for()
    {
        await using var rig = await ApiRig.StartAsync();
        var key = await KeyAsync(rig, "deployer:shop");
        var unknown = new string([.. $"{key.Id}".Reverse()]);

        var response = await rig.SendRawAsync(
            $"POST /v1/stacks/shop/redeploy?key={unknown} HTTP/1.1\r\nHost: localhost\r\nX-Hub-Signature-256: sha256=0\r\nContent-Length: 1\r\nExpect: 100-continue\r\nConnection: close\r\n\r\na"
        );

        Assert.StartsWith("HTTP/1.1 401 ", response, StringComparison.Ordinal);
    }

    private static string ComputeSignature(EncodedCredential key, string body) =>
        $"sha256={Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.ASCII.GetBytes($"{key}"), Encoding.UTF8.GetBytes(body)))}";

    private static Task<HttpResponseMessage> DeliverAsync(
        ApiRig rig,
        EncodedCredential key,
        string body,
        string? signature = null,
        string stack = "shop"
    ) =>
        rig.SendAsync(
            HttpMethod.Post,
            $"/v1/stacks/{stack}/redeploy?key={key.Id}",
            body,
            ("X-Caller", "nobody"),
            ("X-Hub-Signature-256", signature ?? ComputeSignature(key, body))
        );

    private static async Task<DeploymentId?> GetDeployment(HttpResponseMessage response) =>
        (await ApiRig.ReadAsync(response, ApiJsonContext.Default.StackChangeResponse)).DeploymentId;

    private static async Task<EncodedCredential> KeyAsync(ApiRig rig, string role)
    {
        Assert.True(RoleGrant.TryParse(role, out var grant));
        await rig.CallAsync(UserApi.Put.Bind("ci", new([grant])));
        using var created = await rig.SendAsync(
            UserApi.CreateCredential.Bind(new(CredentialKind.AccessKey, "webhook", User: "ci"))
        );
        Assert.True(
            EncodedCredential.TryParse(
                (await ApiRig.ReadAsync(created, ApiJsonContext.Default.NewCredential)).Text,
                out var key
            )
        );
        return key;
    }

    /// <summary>Starts a rig with the stack shop, whose registry has one image at first.</summary>
    private async Task<ApiRig> StartAsync()
    {
        var rig = await ApiRig.StartAsync();
        rig.Worker = command => ScriptedWorker.ResolveImages(command, _newest);
        await rig.CallAsync(
            StackApi.Deploy.Bind(
                "shop",
                ApiRig.Compose("services: {web: {image: 'r.example/web:1'}}") with
                {
                    ResolveImage = ImageTagResolutionMode.Always,
                }
            )
        );
        await rig.WhenInServiceAsync("shop", 1);
        return rig;
    }
}
