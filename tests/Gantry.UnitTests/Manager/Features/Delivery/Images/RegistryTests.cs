using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Cli.Output;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Features.Data.RestoreReview;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Managers;
using Gantry.Model.Nodes;
using Gantry.Model.Registries;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Testing;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Features.Access.Users;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire.Images;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Delivery.Images;

/// <summary>The cluster's registry, with requests that real clients send only when something goes wrong.</summary>
public sealed class RegistryTests : IAsyncLifetime
{
    private const string Web = "shop/web";

    private ApiRig _rig = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _rig = await ApiRig.StartAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task An_upload_with_a_wrong_digest_leaves_nothing_behind()
    {
        var upload = await BeginAsync();

        Assert.Equal("400 DIGEST_INVALID", await CallAsync("PUT", $"{upload}?digest={Digest("other")}", "layer"));

        Assert.Equal("404 BLOB_UPLOAD_UNKNOWN", await CallAsync("GET", upload));
        Assert.Empty(ListFiles());
    }

    [Fact]
    public async Task An_upload_that_breaks_off_leaves_nothing_behind()
    {
        var upload = await BeginAsync();
        Assert.Equal("202", await CallAsync("PATCH", upload, "first"));
        Assert.Single(ListFiles());

        await _rig.SendRawAsync(
            $"PATCH {upload} HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nmore\r\nbroken\r\n"
        );

        Assert.Empty(ListFiles());
        Assert.Equal(0, _rig.Blobs.UsedBytes);
    }

    [Fact]
    public async Task An_upload_whose_client_has_gone_silent_is_given_up()
    {
        var time = new ManualTime();
        using var writer = new BlobStore(Path.GetDirectoryName(_rig.SocketPath)!, time).CreateWriter(DiskBudget.Deploy);
        var upload = writer.AppendAsync(new Pipe().Reader.AsStream(), limitBytes: 0, Ct);

        time.Advance(BlobWriter.StallTimeout);

        Assert.Equal(408, (await Assert.ThrowsAsync<RegistryException>(() => upload)).Status);
    }

    [Fact]
    public async Task Chunks_must_arrive_in_order_and_a_range_of_the_blob_can_be_read()
    {
        var upload = await BeginAsync();

        Assert.Equal("202", await CallAsync("PATCH", upload, "abc", ("Content-Range", "0-2")));
        Assert.Equal("416 BLOB_UPLOAD_INVALID", await CallAsync("PATCH", upload, "abc", ("Content-Range", "0-2")));
        Assert.Equal("201", await CallAsync("PUT", $"{upload}?digest={Digest("abcdef")}", "def"));

        using var part = await SendAsync("GET", $"/v2/{Web}/blobs/{Digest("abcdef")}", null, ("Range", "bytes=2-3"));
        Assert.Equal("cd", await part.Content.ReadAsStringAsync(Ct));
    }

    [Fact]
    public async Task A_removal_and_a_prune_during_a_push_lose_no_layer()
    {
        await PushAsync("1", "base");
        await UploadAsync("top");
        await UploadAsync("{}");
        Assert.Equal("200", await CallAsync("HEAD", $"/v2/{Web}/blobs/{Digest("base")}"));

        await RemoveAsync($"{ClusterRegistry.Host}/{Web}:1");
        await PruneAsync();

        Assert.Equal("201", await CallAsync("PUT", $"/v2/{Web}/manifests/2", Manifest("base", "top")));
        Assert.Equal("200", await CallAsync("GET", $"/v2/{Web}/blobs/{Digest("base")}"));
    }

    [Fact]
    public async Task A_prune_keeps_the_images_of_an_index_that_is_being_pushed_and_frees_a_replaced_image()
    {
        await PushAsync("1", "old");
        var child = await PushAsync(reference: null, "new");
        await PruneAsync();
        var index = $$"""
            {"schemaVersion":2,"mediaType":"{{ManifestDocument.OciIndex}}","manifests":[{{Describe(child)}}]}
            """;
        Assert.Equal("201", await CallAsync("PUT", $"/v2/{Web}/manifests/1", index));

        Assert.Equal("409 DENIED", await CallAsync("DELETE", $"/v2/{Web}/manifests/{Digest(child)}"));
        Assert.Single((await PruneAsync()).Items);
        Assert.Equal([.. new[] { "{}", "new", child, index }.Select(Digest)], _rig.Blobs.ListDigests());

        await RemoveAsync($"{ClusterRegistry.Host}/{Web}:1");
        Assert.Empty(ListFiles());
    }

    [Fact]
    public async Task The_layers_of_an_abandoned_push_expire_but_not_during_another_upload()
    {
        var time = new ManualTime();
        var leases = new PushLeases(_rig.Store, _rig.Blobs, time);
        using (var writer = _rig.Blobs.CreateWriter(DiskBudget.Deploy))
            await leases.CommitAsync(Web, writer, Digest(""));

        leases.BeginUpload(Web);
        time.Advance(2 * PushLeases.IdleTimeout);
        leases.Expire();
        Assert.Single(ListFiles());

        leases.EndUpload(Web);
        time.Advance(PushLeases.IdleTimeout);
        leases.Expire();
        Assert.Empty(ListFiles());
    }

    [Theory]
    [InlineData("not json", "400 MANIFEST_INVALID")]
    [InlineData("""{"schemaVersion":1}""", "400 MANIFEST_INVALID")]
    [InlineData("""{"schemaVersion":2,"mediaType":"text/html"}""", "400 MANIFEST_INVALID")]
    [InlineData(null, "400 MANIFEST_BLOB_UNKNOWN")]
    public async Task An_invalid_or_incomplete_manifest_is_refused(string? manifest, string expected)
    {
        Assert.Equal(expected, await CallAsync("PUT", $"/v2/{Web}/manifests/1", manifest ?? Manifest("absent")));

        Assert.Equal("404 MANIFEST_UNKNOWN", await CallAsync("GET", $"/v2/{Web}/manifests/1"));
    }

    [Fact]
    public async Task The_size_limit_refuses_a_push_until_an_image_is_removed()
    {
        await PushAsync("1", new string('a', 3_000));
        Assert.Equal("200", await CallAsync("POST", "/v1/cluster/update", """{"registryMaxBytes":5000}"""));
        var layer = new string('b', 3_000);
        var path = $"/v2/{Web}/blobs/uploads/?digest={Digest(layer)}";

        Assert.Equal("413 DENIED", await CallAsync("POST", path, layer));

        Assert.Equal(
            "202",
            await CallAsync("DELETE", $"/v2/{Web}/manifests/{Digest(Manifest(new string('a', 3_000)))}")
        );
        Assert.Equal("201", await CallAsync("POST", path, layer));
    }

    [Fact]
    public async Task A_viewer_gets_a_manifest_as_it_was_pushed()
    {
        var manifest = await PushAsync("1", "layer");
        var login = ("Authorization", await UserTests.CreateTokenAsync(_rig, "vera", "viewer"));

        using var response = await SendAsync("GET", $"/v2/{Web}/manifests/1", null, login);

        Assert.Equal(manifest, await response.Content.ReadAsStringAsync(Ct));
    }

    [Fact]
    public async Task A_deployer_reaches_only_the_images_below_the_name_of_their_stack()
    {
        await PushAsync("1", "private");
        var token = (await UserTests.CreateTokenAsync(_rig, "dora", "deployer:blog"))["Bearer ".Length..];
        var login = ("Authorization", $"Basic {Convert.ToBase64String(Encoding.ASCII.GetBytes($"dora:{token}"))}");
        var blob = Digest("private");

        Assert.Equal("401 UNAUTHORIZED", await CallAsync("GET", "/v2/", null, ("X-Caller", "nobody")));
        Assert.Equal("200", await CallAsync("GET", "/v2/", null, login));
        Assert.Equal("403 DENIED", await CallAsync("POST", $"/v2/{Web}/blobs/uploads/", null, login));
        Assert.Equal("403 DENIED", await CallAsync("POST", "/v2/blogger/web/blobs/uploads/", null, login));
        Assert.Equal("403 DENIED", await CallAsync("GET", $"/v2/{Web}/manifests/1", null, login));
        Assert.Equal("403 DENIED", await CallAsync("DELETE", $"/v2/{Web}/manifests/1", null, login));
        Assert.Equal(
            "403",
            await CallAsync(
                "GET",
                $"/v1/images/export?name={ClusterRegistry.Host}/{Web}:1",
                null,
                ("Authorization", $"Bearer {token}")
            )
        );

        // The blob is not mounted, so an upload begins.
        Assert.Equal(
            "202",
            await CallAsync("POST", $"/v2/blog/web/blobs/uploads/?mount={blob}&from={Web}", null, login)
        );
        Assert.Equal("404 BLOB_UNKNOWN", await CallAsync("GET", $"/v2/blog/web/blobs/{blob}", null, login));
        Assert.Equal("201", await CallAsync("POST", $"/v2/blog/web/blobs/uploads/?mount={blob}&from={Web}"));
        using var catalog = await SendAsync("GET", "/v2/_catalog", null, login);
        Assert.Equal("""{"repositories":[]}""", await catalog.Content.ReadAsStringAsync(Ct));
    }

    [Fact]
    public async Task A_deployer_needs_a_rule_to_run_an_image_of_another_stack()
    {
        await PushAsync("1", "private");
        var login = ("Authorization", await UserTests.CreateTokenAsync(_rig, "dora", "deployer:blog"));
        const string Image = $"{ClusterRegistry.Host}/{Web}:1";
        (await _rig.DeployAsync("blog", "services: {web: {image: web:1}}")).Dispose();
        await _rig.WhenInServiceAsync("blog", 1);

        using var deploy = await _rig.DeployAsync("blog", $"services: {{web: {{image: '{Image}'}}}}", "", login);

        Assert.Contains($"external.images={Web}", await deploy.Content.ReadAsStringAsync(Ct), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, deploy.StatusCode);
        Assert.Equal(
            "403",
            await CallAsync("POST", "/v1/services/blog_web/update", $$"""{"image":"{{Image}}"}""", login)
        );
    }

    [Fact]
    public async Task A_damaged_layer_is_noticed_when_it_is_needed_and_is_uploaded_again_by_the_next_push()
    {
        await PushAsync("1", "layer");
        var file = ListFiles()
            .Single(path => Digest("layer").EndsWith(Path.GetFileName(path), StringComparison.Ordinal));
        await File.WriteAllTextAsync(file, "LAYER", Ct);
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);

        Assert.Equal("404", await CallAsync("GET", $"/v1/images/export?name={ClusterRegistry.Host}/{Web}:1"));

        Assert.Equal("404", await CallAsync("HEAD", $"/v2/{Web}/blobs/{Digest("layer")}"));
        await PushAsync("1", "layer");
        Assert.Equal("layer", await File.ReadAllTextAsync(file, Ct));
    }

    [Fact]
    public async Task A_push_waits_for_a_second_manager_and_the_last_copy_cannot_be_demoted()
    {
        var replicas = _rig.App.Services.GetRequiredService<BlobReplicas>();
        NodeId[] managers =
        [
            _rig.Store.Current.Nodes.Single().Id,
            .. "bc".Select(c => NodeId.Parse(new string(c, 16))),
        ];
        await _rig.Store.UpdateAsync(
            tx => Array.ForEach(managers, id => tx.Put(new ManagerMember(id, $"{id}", ManagerPhase.Active, default))),
            Ct
        );

        var push = PushAsync("1", "layer");
        List<string> copied = [];
        while (copied.Count < 3)
            copied.AddRange((await replicas.SyncAsync(managers[1], new([.. copied]), Ct)).Download);
        Assert.Equal("404 MANIFEST_UNKNOWN", await CallAsync("GET", $"/v2/{Web}/manifests/1"));
        var majority = replicas.WaitForMajorityAsync(copied, Ct);
        Assert.False(majority.IsCompleted);
        var next = replicas.SyncAsync(managers[1], new(copied), Ct);
        await Task.WhenAll(majority, push);

        Assert.False(replicas.HaveOnlyCopy([managers[0]], leader: managers[0]));
        Assert.True(replicas.HaveOnlyCopy([managers[0], managers[1]], leader: managers[0]));
        await RemoveAsync($"{ClusterRegistry.Host}/{Web}:1");
        Assert.NotEmpty((await next).Delete);
    }

    [Fact]
    public async Task Tags_are_listed_in_pages()
    {
        foreach (var tag in (string[])["c", "a", "b"])
            await PushAsync(tag, "layer");

        using var first = await SendAsync("GET", $"/v2/{Web}/tags/list?n=2");
        using var second = await SendAsync("GET", first.Headers.GetValues("Link").Single().Split('<', '>')[1]);

        Assert.Equal("""{"name":"shop/web","tags":["a","b"]}""", await first.Content.ReadAsStringAsync(Ct));
        Assert.Equal("""{"name":"shop/web","tags":["c"]}""", await second.Content.ReadAsStringAsync(Ct));
    }

    [Fact]
    public async Task A_deploy_pins_the_digest_and_its_image_is_kept_for_a_rollback()
    {
        var host = new Uri(ApiRig.Managers[0]).Authority;
        var compose = $"services: {{web: {{image: '{host}/{Web}:1'}}}}";
        using (var missing = await _rig.DeployAsync("shop", compose))
            Assert.Equal(HttpStatusCode.UnprocessableEntity, missing.StatusCode);
        var first = await PushAsync("1", "first");
        var request = ApiRig.Compose(compose);
        request = request with
        {
            Bundle = request.Bundle with { RegistryLogins = [new RegistryLogin(host, "ci", "token")] },
        };
        var json = JsonSerializer.Serialize(request, ApiJsonContext.Default.DeployRequest);

        Assert.Equal("202", await CallAsync("PUT", "/v1/stacks/shop", json));
        await _rig.WaitUntilFinishedAsync();
        Assert.Empty(_rig.Store.Current.GetAll<StoredRegistryLogin>());
        var second = await PushAsync("1", "second");
        (await _rig.DeployAsync("shop", compose)).Dispose();
        Assert.Equal(ClusterRegistry.FormatName(Web, Digest(first)), GetRunningImage());

        Assert.Equal("202", await CallAsync("POST", "/v1/stacks/shop/redeploy"));
        await _rig.WaitUntilFinishedAsync();
        Assert.Equal(ClusterRegistry.FormatName(Web, Digest(second)), GetRunningImage());
        Assert.Empty((await PruneAsync()).Items);
        Assert.Equal("409 DENIED", await CallAsync("DELETE", $"/v2/{Web}/manifests/{Digest(first)}"));
        await RemoveAsync($"{host}/{Web}:1");
        Assert.Equal("200", await CallAsync("GET", $"/v2/{Web}/blobs/{Digest("second")}"));

        string? GetRunningImage()
        {
            var service = _rig.Store.Current.Services.Single();
            return _rig.Store.Current.FindRevision(service.Id, service.Revision)?.ImageIdentity;
        }
    }

    [Fact]
    public async Task An_image_without_its_layers_is_listed_as_incomplete_and_named_by_a_restore()
    {
        const string Image = $"{ClusterRegistry.Host}/{Web}:1";
        await PushAsync("1", "lost");
        await PushAsync("2", "kept");
        (await _rig.DeployAsync("shop", $"services: {{web: {{image: '{Image}'}}}}")).Dispose();
        await _rig.WhenInServiceAsync("shop", 1);

        _rig.Blobs.Delete(Digest("lost"));
        await _rig.Store.UpdateAsync(tx => RestoreHold.Begin(tx, new ClusterRestore("", default), default), Ct);

        using var list = await SendAsync("GET", "/v1/images");
        var images = (await ApiRig.ReadAsync(list, ApiJsonContext.Default.ListResponseImageItem)).Items;
        Assert.Equal([Image], images.Where(image => image.IsIncomplete).Select(image => image.Reference).Distinct());
        Assert.Contains(RestoreComparison.Compare(_rig.Store.Current, _rig.Blobs.Contains)!.Differences, difference =>
            difference.Contains("is not in the backup", StringComparison.Ordinal)
            && difference.Contains("gantry image push", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Updates_of_a_service_without_a_file_outlast_a_redeploy_and_keep_the_tag()
    {
        const string Image = $"{ClusterRegistry.Host}/{Web}";
        await PushAsync("1", "first");
        var second = await PushAsync("2", "second");
        await RunAsync($"service create -d --name app {Image}:1");
        await RunAsync($"service update app -d --image {Image}:2 --env-add MODE=live --replicas 2");

        var spec = await RunAsync("stack redeploy app -d");
        Assert.Equal(
            (Digest(second), "live", 2),
            (spec.Container.ImageDigest, spec.Container.Environment.GetValueOrDefault("MODE"), spec.Replicas)
        );

        var third = await PushAsync("2", "third");
        await RunAsync($"service update app -d --image {Image}:2");
        var fourth = await PushAsync("2", "fourth");
        Assert.Equal(Digest(third), (await RunAsync("service update app -d --label-add a=b")).Container.ImageDigest);
        Assert.Equal(Digest(fourth), (await RunAsync("stack redeploy app -d")).Container.ImageDigest);

        async Task<ServiceSpec> RunAsync(string command)
        {
            var result = await new CliRun { ["GANTRY_HOST"] = $"unix://{_rig.SocketPath}" }.RunAsync(
                command.Split(' ')
            );
            Assert.True(result.ExitCode == ExitCode.Ok, result.Error);
            await _rig.WaitUntilFinishedAsync();
            return _rig.Store.Current.Services.Single().Spec;
        }
    }

    [Fact]
    public async Task Removing_an_image_does_not_break_a_second_push_that_shares_its_layer()
    {
        await UploadAsync("own");
        await PushAsync("a", "shared");

        await RemoveAsync($"{ClusterRegistry.Host}/{Web}:a");

        Assert.Equal("201", await CallAsync("PUT", $"/v2/{Web}/manifests/b", Manifest("shared", "own")));
    }

    private static string Digest(string content) =>
        $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)))}";

    private static string Describe(string content) =>
        $$"""{"mediaType":"application/octet-stream","digest":"{{Digest(content)}}","size":{{content.Length}}}""";

    private static string Manifest(params string[] layers) =>
        $$"""
            {"schemaVersion":2,"mediaType":"{{ManifestDocument.OciManifest}}","config":{{Describe("{}")}},
             "layers":[{{string.Join(',', layers.Select(Describe))}}]}
            """;

    /// <returns>The manifest.</returns>
    private async Task<string> PushAsync(string? reference, string layer)
    {
        await UploadAsync("{}");
        await UploadAsync(layer);
        var manifest = Manifest(layer);
        Assert.Equal("201", await CallAsync("PUT", $"/v2/{Web}/manifests/{reference ?? Digest(manifest)}", manifest));
        return manifest;
    }

    private async Task UploadAsync(string content) =>
        Assert.Equal("201", await CallAsync("POST", $"/v2/{Web}/blobs/uploads/?digest={Digest(content)}", content));

    private async Task<string> BeginAsync()
    {
        using var response = await SendAsync("POST", $"/v2/{Web}/blobs/uploads/");
        return $"{response.Headers.Location}";
    }

    private async Task RemoveAsync(string image) =>
        Assert.Equal("200", await CallAsync("POST", "/v1/images/remove", $$"""{"image":"{{image}}"}"""));

    private async Task<ImagePruneResponse> PruneAsync()
    {
        using var response = await SendAsync("POST", "/v1/images/prune");
        return await ApiRig.ReadAsync(response, ApiJsonContext.Default.ImagePruneResponse);
    }

    private string[] ListFiles() =>
        Directory.GetFiles(
            Path.Combine(Path.GetDirectoryName(_rig.SocketPath)!, BlobStore.FolderName),
            "*",
            SearchOption.AllDirectories
        );

    /// <returns>The status, and the code of a registry error.</returns>
    private async Task<string> CallAsync(
        string method,
        string path,
        string? body = null,
        params (string, string)[] headers
    )
    {
        using var response = await SendAsync(method, path, body, headers);
        var text = await response.Content.ReadAsStringAsync(Ct);
        var code =
            response.IsSuccessStatusCode || text.Length == 0 ? null : JsonNode.Parse(text)?["errors"]?[0]?["code"];
        return $"{(int)response.StatusCode} {code}".Trim();
    }

    private async Task<HttpResponseMessage> SendAsync(
        string method,
        string path,
        string? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path)
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        foreach (var (name, value) in headers)
            Assert.True(
                request.Headers.TryAddWithoutValidation(name, value)
                    || request.Content!.Headers.TryAddWithoutValidation(name, value)
            );
        return await _rig.Http.SendAsync(request, Ct);
    }
}
