using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Images;
using Gantry.Model.Users;
using Gantry.UnitTests.Manager.Features.Access.Users;
using Gantry.UnitTests.Testing;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>Tests unauthenticated requests and privilege escalation. docs/security.md lists the numbers.</summary>
public sealed class AttackTests
{
    private const string Password = "correct horse battery";

    private const string Upgrade =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Protocol: gantry.exec.v1\r\n";

    /// <summary>Ends the connection after its answer.</summary>
    private const string Last =
        "DELETE /v1/users/ann HTTP/1.1\r\nHost: localhost\r\nX-Caller: nobody\r\nConnection: close\r\n\r\n";

    /// <summary>
    /// Changes for which <see cref="DryRunTests.PrepareRigAsync"/> may leave nothing to do, and one read-only request.
    /// </summary>
    private static readonly string[] NothingToDo =
    [
        "DELETE /v1/backups/{backup}",
        "DELETE /v1/secrets/{name}",
        "DELETE /v1/tasks/{task}",
        "DELETE /v1/volumes/{volume}",
        "DELETE /v1/volumes/{volume}/move",
        "POST /v1/backups/restore",
        "POST /v1/backups/{backup}/accept-shrink",
        "POST /v1/backups/{backup}/load",
        "POST /v1/backups/{backup}/pin",
        "POST /v1/backups/{backup}/unpin",
        "POST /v1/cluster/copy/resume",
        "POST /v1/cluster/demote",
        "POST /v1/cluster/promote",
        "POST /v1/cluster/recover",
        "POST /v1/cluster/restore/confirm",
        "POST /v1/cluster/transfer-leader",
        "POST /v1/cluster/upgrade",
        "POST /v1/deployments/{deployment}/abort",
        "POST /v1/deployments/{deployment}/pause",
        "POST /v1/deployments/{deployment}/promote",
        "POST /v1/deployments/{deployment}/resume",
        "POST /v1/first-user-code",
        "POST /v1/images/prune",
        "POST /v1/imports",
        "POST /v1/imports/undo",
        "POST /v1/nodes/{node}/declare-lost",
        "POST /v1/nodes/{node}/reboot",
        "POST /v1/rebalance",
        "POST /v1/services/{service}/ingress/create",
        "POST /v1/services/{service}/ingress/remove",
        "POST /v1/services/{service}/ingress/resume",
        "POST /v1/services/{service}/ingress/update",
        "POST /v1/stacks/{name}/edits",
        "POST /v1/stacks/{name}/source/sync",
        "POST /v1/swarms/{resource}/stacks",
        "POST /v1/unlock",
        "POST /v1/volumes/{volume}/failover",
        "POST /v1/volumes/{volume}/move",
        "POST /v1/volumes/{volume}/reset",
        "PUT /v1/dns-providers/{domain}",
    ];

    /// <summary>The origin headers that a browser sends, and whether they identify Gantry's own page.</summary>
    private static readonly ((string Name, string Value)[] Headers, bool IsOwn)[] Pages =
    [
        ([("Origin", "http://localhost")], true),
        ([("Sec-Fetch-Site", "same-origin")], true),
        ([], false),
        ([("Sec-Fetch-Site", "same-site")], false),
        ([("Sec-Fetch-Site", "cross-site")], false),
        ([("Origin", "null"), ("Sec-Fetch-Site", "same-origin")], false),
        ([("Origin", "https://localhost")], false),
        ([("Origin", "http://localhost.evil.test")], false),
        ([("Origin", "http://evil.test"), ("Sec-Fetch-Site", "same-origin")], false),
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>
    /// S01, S02 and S17 (a terminal is a route, and has no ticket): the whole matrix, as the running server answers to
    /// a token of each role. <c>UPDATE=1</c> rewrites the table.
    /// </summary>
    [Fact]
    public async Task Each_role_may_use_the_routes_of_the_documented_matrix_and_no_others()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        string[] roles = ["viewer", "deployer", "operator", "admin"];
        List<(string, string)> callers = [("X-Caller", "nobody")];
        foreach (var role in roles)
            callers.Add(("Authorization", await UserTests.CreateTokenAsync(rig, $"a-{role}", role)));

        var table = new StringBuilder(
            $"# Routes and roles\n\nWho may use which route of the API, and the gRPC methods that stand for it. A test asks a running server with a token of each role, and writes this table.\n\n| route | no login | {string.Join(" | ", roles)} | gRPC |\n|---|---|---|---|---|---|---|\n"
        );
        foreach (
            var route in ApiRoute
                .ListAll(rig)
                .OrderBy(r => r.Pattern, StringComparer.Ordinal)
                .ThenBy(r => r.Method.Method, StringComparer.Ordinal)
        )
        {
            table.Append(CultureInfo.InvariantCulture, $"| `{route}` |");
            foreach (var caller in callers)
            {
                // The unknown parameter is rejected after authorization, so nothing is changed and no stream is opened.
                using var response = await rig.SendAsync(route.Method, $"{route.Path}?unknown=1", route.Body, caller);
                Assert.True(
                    response.StatusCode
                        is HttpStatusCode.BadRequest
                            or HttpStatusCode.Unauthorized
                            or HttpStatusCode.Forbidden
                        || route.Rule.AcceptsAnyQuery,
                    $"{route} answered {(int)response.StatusCode}"
                );
                table.Append(
                    response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden ? " |" : " yes |"
                );
            }

            var methods = GrpcContractTests.FindMethods(route.Method.Method, route.Pattern);
            table.AppendJoin(',', methods.Select(method => $" {method}")).Append(" |\n");
        }

        GeneratedFile.AssertIsCurrent("docs/routes.md", table.ToString());
    }

    /// <summary>S03: asks every route for what belongs to a stack in which the caller has no role.</summary>
    [Fact]
    public async Task A_role_in_one_stack_grants_no_access_to_another_stack_on_any_route()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/eve", """{"roles":["admin:other"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        var eve = await CreateTokenAsync(rig, "eve");
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(rig, "/v1/me", eve));
        var revision = rig.Store.Current.Revision;

        foreach (var route in ApiRoute.ListAll(rig).Where(r => r.Rule.Access > AccessLevel.Self))
        {
            using var response = await rig.SendAsync(route.Method, route.Path, route.Body, eve);

            var text = await response.Content.ReadAsStringAsync(Ct);
            Assert.True(
                response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.NotFound
                    || route.Rule.ForStacks != StackScopedRoleAccess.None,
                $"{route} answered {(int)response.StatusCode}: {text}"
            );
            Assert.False(
                response.IsSuccessStatusCode && text.Contains("shop", StringComparison.Ordinal),
                $"{route} says {text}"
            );
        }

        // Only eve's attempts are recorded.
        Assert.Empty(rig.Store.GetChangesAfter(revision).SelectMany(s => s.Changes));
    }

    /// <summary>S04 and S05: other ways to write a path or a method.</summary>
    [Theory]
    [InlineData("GET /v1/stacks/other/../shop", 404)]
    [InlineData("GET /v1/stacks/other/%2e%2e/shop", 404)]
    [InlineData("GET /v1/stacks/other%2f..%2fshop", 404)]
    [InlineData("GET /v1/stacks//shop", 404)]
    [InlineData("GET /v1/stacks/shop.", 404)]
    [InlineData("GET /v1/stacks/SHOP", 404)]
    [InlineData("GET /v1/stacks/shop;x", 404)]
    [InlineData("HEAD /v1/stacks/shop", 405)]
    [InlineData("TRACE /v1/stacks/shop", 405)]
    [InlineData("NOPE /v1/stacks/shop", 405)]
    [InlineData("POST /v1/stacks/shop", 405)]
    public async Task Alternative_path_spellings_do_not_reach_other_routes(string request, int status)
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/eve", """{"roles":["admin:other"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        var (name, token) = await CreateTokenAsync(rig, "eve");

        var answer = await rig.SendRawAsync(
            $"{request} HTTP/1.1\r\nHost: localhost\r\n{name}: {token}\r\nX-HTTP-Method-Override: DELETE\r\nConnection: close\r\n\r\n"
        );

        Assert.StartsWith($"HTTP/1.1 {status} ", answer, StringComparison.Ordinal);
        Assert.Single(rig.Store.Current.Stacks);
    }

    /// <summary>S03: the caller's own stack changes last, so any leaked item would arrive before it.</summary>
    [Theory]
    [InlineData("events")]
    [InlineData("stacks")]
    [InlineData("services")]
    [InlineData("tasks")]
    [InlineData("deployments")]
    public async Task A_stream_does_not_leak_other_stacks_to_a_stack_scoped_role(string list)
    {
        await using var rig = await ApiRig.StartAsync();
        using var stream = await rig.SendAsync(
            HttpMethod.Get,
            $"/v1/{list}?watch=true",
            null,
            ("Authorization", await UserTests.CreateTokenAsync(rig, "dora", "viewer:shop"))
        );
        using var lines = new StreamReader(
            await stream.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken)
        );

        (await rig.DeployAsync("vault", "services: {web: {image: web:1}}")).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("vault", 1);
        await rig.DeployShopAsync();

        for (var line = ""; !line.Contains("shop", StringComparison.Ordinal); )
        {
            line = await lines.ReadLineAsync(TestContext.Current.CancellationToken) ?? throw new EndOfStreamException();
            Assert.DoesNotContain("vault", line, StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// S06, S09, S13: invalid tokens are rejected. There are no signed tokens whose algorithm a caller could choose.
    /// </summary>
    [Fact]
    public async Task Nothing_but_the_token_itself_is_accepted()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/ann", """{"roles":["viewer"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        var (name, header) = await CreateTokenAsync(rig, "ann");
        var token = header["Bearer ".Length..];
        var rest = token["gantry-token".Length..];

        foreach (
            var invalid in new[]
            {
                "",
                "x",
                "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhZG1pbiJ9.",
                $"gantry-session{rest}",
                $"gantry-key{rest}",
                $"{token}0",
                token[..^1],
                token[..^1] + (token[^1] == '0' ? '1' : '0'),
                token.ToUpperInvariant(),
            }
        )
            Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(rig, "/v1/me", (name, $"Bearer {invalid}")));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(rig, "/v1/me", (name, $"Basic {token}")));
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(rig, "/v1/me", ("Cookie", $"__Host-gantry={token}"))
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(rig, $"/v1/me?access_token={token}", (name, header))
        );
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(rig, "/v1/me", (name, header)));

        // S08: only the hash of a random secret is kept, so a copy of the store tells nothing of it.
        var retained = Encoding.UTF8.GetString(JsonWithoutDefaults.WriteBytes(rig.Store.Current.Credentials.Single()));
        Assert.DoesNotContain(token.Split('.')[0].Split('-')[^1], retained, StringComparison.Ordinal);
    }

    /// <summary>S14, S15 and S16: browsers send cookies along with what other sites' pages ask for.</summary>
    [Fact]
    public async Task A_cookie_authorizes_changes_only_from_the_same_origin()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        var cookie = await SessionAsync(rig);

        foreach (var (headers, isOwn) in Pages)
        {
            using var change = await rig.SendAsync(
                HttpMethod.Post,
                "/v1/services/web/scale?dryRun=true",
                """{"replicas":2}""",
                [cookie, .. headers]
            );
            Assert.True(
                change.StatusCode == (isOwn ? HttpStatusCode.OK : HttpStatusCode.Forbidden),
                $"{string.Join(", ", headers)}: {(int)change.StatusCode}"
            );

            // The check happens before the WebSocket upgrade. The "no worker" error comes only after it.
            var upgrade = string.Concat(headers.Prepend(cookie).Select(h => $"{h.Name}: {h.Value}\r\n"));
            var answer = await rig.SendRawAsync(
                $"GET /v1/tasks/web.1/exec HTTP/1.1\r\nHost: localhost\r\n{upgrade}{Upgrade}\r\n{Last}"
            );
            Assert.StartsWith(isOwn ? "HTTP/1.1 503 " : "HTTP/1.1 403 ", answer, StringComparison.Ordinal);
        }

        // A form of another page can send text, but not JSON.
        using var form = new HttpRequestMessage(HttpMethod.Post, "/v1/services/web/scale")
        {
            Content = new StringContent("""{"replicas":2}""", new MediaTypeHeaderValue("text/plain")),
        };
        using var rejected = await rig.Http.SendAsync(form, Ct);
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, rejected.StatusCode);
    }

    /// <summary>S18: each request on a connection is authorized independently.</summary>
    [Fact]
    public async Task A_connection_is_not_authenticated_after_a_refused_upgrade()
    {
        await using var rig = await ApiRig.StartAsync();

        var answers = await rig.SendRawAsync(
            $"GET /v1/tasks/web.1/exec HTTP/1.1\r\nHost: localhost\r\n{Upgrade}\r\n{Last}"
        );

        Assert.Equal(["404", "401"], answers.Split("HTTP/1.1 ").Skip(1).Select(a => a[..3]));
    }

    /// <summary>S19 and S20: a body must have one unambiguous length and match its headers.</summary>
    [Theory]
    [InlineData("Content-Length: 2\r\nContent-Length: 3\r\n\r\n{}", "400")]
    [InlineData("Content-Length: two\r\n\r\n{}", "400")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\nz\r\n{}\r\n0\r\n\r\n", "400")]
    [InlineData("Content-Length: 7\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n", "400")]
    [InlineData("Content-Length: 2\n\r\n{}", "400")]
    [InlineData("Transfer-Encoding: nope\r\n\r\n{}", "400")]
    public async Task A_body_with_ambiguous_framing_is_refused_and_nothing_after_it_is_read(string body, string status)
    {
        await using var rig = await ApiRig.StartAsync();

        var answers = await rig.SendRawAsync(
            $"POST /v1/join-tokens HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n{body}{Last}"
        );

        Assert.Equal([status], answers.Split("HTTP/1.1 ").Skip(1).Select(a => a[..3]));
    }

    /// <summary>
    /// S16: a page whose host name was pointed at this server is not trusted, whatever its source address.
    /// </summary>
    [Fact]
    public async Task A_request_for_an_unknown_host_name_is_not_trusted()
    {
        await using var rig = await ApiRig.StartAsync();
        var session = await SessionAsync(rig);

        using var own = await rig.SendAsync(
            HttpMethod.Get,
            "/v1/stacks",
            null,
            ("Host", "attacker.test"),
            ("Origin", "http://attacker.test"),
            ("Cookie", "theirs=1")
        );
        using var across = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/stacks/shop/stop",
            "{}",
            ("Origin", "http://attacker.test"),
            session
        );

        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.Forbidden), (own.StatusCode, across.StatusCode));
    }

    /// <summary>S20: endless headers, and a body that never arrives.</summary>
    [Theory]
    [InlineData(1000, 0, "431")]
    [InlineData(0, 1000, "408")]
    public async Task A_request_that_never_ends_is_cut_off(int headers, int missingBytes, string status)
    {
        await using var rig = await ApiRig.StartAsync();
        var more = string.Concat(Enumerable.Range(0, headers).Select(i => $"X-{i}: a\r\n"));

        var answer = await rig.SendRawAsync(
            $"POST /v1/login HTTP/1.1\r\nHost: localhost\r\n{more}Content-Type: application/json\r\nContent-Length: {missingBytes + 1}\r\n\r\n{{"
        );

        Assert.StartsWith($"HTTP/1.1 {status}", answer, StringComparison.Ordinal);
    }

    /// <summary>S20: a small compressed body cannot expand into a large one.</summary>
    [Fact]
    public async Task A_compressed_body_is_not_unpacked()
    {
        await using var rig = await ApiRig.StartAsync();
        using var packed = new MemoryStream();
        await using (var zip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
            await zip.WriteAsync("""{"role":"worker","lifeSeconds":600,"uses":2}"""u8.ToArray(), Ct);
        using var content = new ByteArrayContent(packed.ToArray());
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        content.Headers.ContentEncoding.Add("gzip");

        using var response = await rig.Http.PostAsync(new Uri("/v1/join-tokens", UriKind.Relative), content, Ct);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    /// <summary>S39: asks every route that reads, as somebody who may read everything.</summary>
    [Fact]
    public async Task No_route_returns_the_value_of_a_secret()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        const string Value = "canary-4711";
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(Value));
        (await rig.SendAsync(HttpMethod.Put, "/v1/secrets/shop", $$"""{"value":"{{encoded}}"}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        (
            await rig.SendAsync(
                HttpMethod.Put,
                "/v1/registries/r.example",
                $$"""{"username":"ann","password":"{{Value}}"}"""
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/ann", $$"""{"password":"{{Value}}"}"""))
            .EnsureSuccessStatusCode()
            .Dispose();

        foreach (var route in ApiRoute.ListAll(rig).Where(r => r.Method == HttpMethod.Get))
        {
            using var response = await rig.SendAsync(route.Method, route.Path);
            var text = await response.Content.ReadAsStringAsync(Ct);
            Assert.False(
                text.Contains(Value, StringComparison.Ordinal) || text.Contains(encoded, StringComparison.Ordinal),
                $"{route} says {text}"
            );
        }
    }

    /// <summary>S50: every change is recorded with its author.</summary>
    [Fact]
    public async Task Every_change_records_an_event_with_its_actor()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        List<string> silent = [];

        // Remove objects after those that depend on them.
        foreach (
            var route in ApiRoute
                .ListAll(rig)
                .Where(r => r.Method != HttpMethod.Get && r.Rule.Access > AccessLevel.Self)
                .OrderBy(r => r.Method == HttpMethod.Delete)
                .ThenBy(r => r.Pattern.Contains("/stacks/", StringComparison.Ordinal))
        )
        {
            var before = rig.Store.Current.Revision;
            using var response = await rig.SendAsync(route.Method, route.Path, route.Body);
            if (
                !response.IsSuccessStatusCode
                || rig.Store.GetChangesAfter(before)
                    .SelectMany(s => s.Events)
                    .All(e => (e.Actor, e.Address) != ("ann", "local"))
            )
                silent.Add($"{route}");
        }

        // Uploaded chunks and an early poll have no effect until a deploy, which records its event.
        Assert.Empty(
            silent.Except([.. NothingToDo, "POST /v1/stacks/{name}/chunks", "POST /v1/stacks/{name}/source/poll"])
        );
    }

    /// <summary>S50: the stack of the test above follows a repository, so it refuses an edit.</summary>
    [Fact]
    public async Task An_edit_records_an_event_with_its_actor()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        (await rig.SendAsync(HttpMethod.Delete, "/v1/stacks/shop/source")).EnsureSuccessStatusCode().Dispose();
        var before = rig.Store.Current.Revision;

        using var response = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/stacks/shop/edits",
            DryRunTests.Bodies["POST /v1/stacks/{name}/edits"]
        );

        response.EnsureSuccessStatusCode();
        Assert.Contains(rig.Store.GetChangesAfter(before).SelectMany(s => s.Events), e =>
            (e.Type, e.Actor, e.Address) == (EventType.StackDeployed, "ann", "local")
        );
    }

    /// <summary>S50: denied requests are recorded too.</summary>
    [Fact]
    public async Task A_refused_request_records_an_event_with_its_sender()
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/vera", """{"roles":["viewer"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        var vera = await CreateTokenAsync(rig, "vera");
        var before = rig.Store.Current.Revision;

        using var rejected = await rig.SendAsync(HttpMethod.Delete, "/v1/nodes/n1", null, vera);

        Assert.Equal(HttpStatusCode.Forbidden, rejected.StatusCode);
        await rig.WaitUntilAsync(_ => rig.Store.GetChangesAfter(before).SelectMany(s => s.Events).Any());
        var clusterEvent = Assert.Single(rig.Store.GetChangesAfter(before).SelectMany(s => s.Events));
        Assert.Equal(
            (EventType.RequestRefused, "vera", "local"),
            (clusterEvent.Type, clusterEvent.Actor, clusterEvent.Address)
        );
        Assert.Contains("DELETE /v1/nodes/n1", clusterEvent.Message, StringComparison.Ordinal);
    }

    /// <summary>S12: open streams close when the permission is revoked.</summary>
    [Theory]
    [InlineData("PUT", "/v1/users/vera", """{"roles":["viewer:other"]}""")]
    [InlineData("PUT", "/v1/users/vera", """{"allowRemove":["pid=host"]}""")]
    [InlineData("DELETE", "/v1/credentials/test", null)]
    [InlineData("PUT", "/v1/users/vera", """{"roles":["viewer:other"]}""", "viewer:shop")]
    public async Task A_stream_ends_when_its_user_may_no_longer_read_it(
        string method,
        string path,
        string? body,
        string role = "viewer"
    )
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/vera", $$"""{"roles":["{{role}}"],"allowAdd":["pid=host"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        using var stream = await rig.SendAsync(
            HttpMethod.Get,
            "/v1/events?watch=true",
            null,
            await CreateTokenAsync(rig, "vera")
        );
        var events = await stream.Content.ReadAsStreamAsync(Ct);
        Assert.True(await events.ReadAsync(new byte[1], Ct) > 0);

        (await rig.SendAsync(new HttpMethod(method), path, body)).EnsureSuccessStatusCode().Dispose();

        await Assert
            .ThrowsAnyAsync<IOException>(() => events.CopyToAsync(Stream.Null, Ct))
            .WaitAsync(TimeSpan.FromSeconds(30), Ct);
    }

    [Fact]
    public async Task No_route_tells_a_role_in_one_stack_a_name_or_value_of_another()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        const string Planted = """
            services:
              planted:
                image: planted.example/planted:1
                environment: {PLANTED: planted}
                labels: {planted: planted}
                volumes: ["planted:/planted"]
                networks: [planted]
                configs: [planted]
                ports: ["8099:80"]
                x-gantry: {ingress: {host: planted.test, port: 80}}
              planted-job:
                image: web:1
                x-gantry: {cron: {schedule: "@yearly"}}
            volumes: {planted: {}}
            networks: {planted: {}}
            configs: {planted: {content: planted}}
            """;
        (await rig.DeployAsync("planted", Planted)).EnsureSuccessStatusCode().Dispose();
        await rig.WhenInServiceAsync("planted", 1);
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/eve", """{"roles":["admin:shop"]}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        var eve = await CreateTokenAsync(rig, "eve");
        List<string> leaks = [];

        foreach (var route in ApiRoute.ListAll(rig).Where(route => route.Rule.Access > AccessLevel.Self))
            await AskAsync(route.Method, route.Path, route.Body);

        // A refusal must not name the owner of a port or a host.
        foreach (var claim in (string[])["ports: ['8099:80']", "x-gantry: {ingress: {host: planted.test, port: 80}}"])
            await AskAsync(
                HttpMethod.Put,
                "/v1/stacks/shop",
                JsonSerializer.Serialize(
                    ApiRig.Compose($"services:\n  web:\n    image: web:1\n    {claim}"),
                    ApiJsonContext.Default.DeployRequest
                )
            );

        Assert.True(leaks.Count == 0, string.Join('\n', leaks));

        async Task AskAsync(HttpMethod method, string path, string? body)
        {
            using var response = await rig.SendAsync(
                method,
                method == HttpMethod.Get ? path : $"{path}?dryRun=true",
                body,
                eve
            );
            var text = await response.Content.ReadAsStringAsync(Ct);
            if (body?.Contains("planted.test", StringComparison.Ordinal) is true)
                text = text.Replace("planted.test", "", StringComparison.Ordinal);
            if (text.Contains("planted", StringComparison.OrdinalIgnoreCase))
                leaks.Add($"{method} {path}: {text}");
        }
    }

    /// <summary>
    /// A route can also leak without repeating a name: by a digest, or by telling what exists. So each query parameter
    /// gets the names of another stack, and the answer must be the same as for names that do not exist.
    /// </summary>
    [Fact]
    public async Task No_query_tells_a_role_in_one_stack_whether_an_object_of_another_exists()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        (await rig.DeployAsync("planted", "services: {app: {image: web:1, volumes: ['app:/d']}}\nvolumes: {app: {}}"))
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("planted", 1);
        var image = new RegistryManifest(
            "planted/app",
            new("application/vnd.oci.image.manifest.v1+json", $"sha256:{new string('a', 64)}", 1),
            default
        )
        {
            Tags = ["1"],
        };
        await rig.Store.UpdateAsync(tx => tx.Put(image), Ct);
        var eve = ("Authorization", await UserTests.CreateTokenAsync(rig, "eve", "deployer:shop"));
        var questions =
            from route in ApiRoute.ListAll(rig)
            where route.Method == HttpMethod.Get && route.Rule.Access > AccessLevel.Self
            from parameter in route.Rule.Query
            from name in (string[])["STACK", "STACK_app", "STACK_app.1", "gantry.internal/STACK/app:1"]
            select $"{route.Path}?{parameter.Name}={name}";

        List<string> leaks = [];
        foreach (var question in questions)
        {
            // The caller's own stack may change between two answers.
            var (before, found, after) = (
                await AskAsync(question, "unmade"),
                await AskAsync(question, "planted"),
                await AskAsync(question, "unmade")
            );
            if (before == after && found != before)
                leaks.Add($"{question}: {found} instead of {before}");
        }

        Assert.True(leaks.Count == 0, string.Join('\n', leaks));

        async Task<string> AskAsync(string question, string stack)
        {
            using var response = await rig.SendAsync(
                HttpMethod.Get,
                question.Replace("STACK", stack, StringComparison.Ordinal),
                null,
                eve
            );
            return $"{response.StatusCode} {await response.Content.ReadAsStringAsync(Ct)}".Replace(
                stack,
                "STACK",
                StringComparison.Ordinal
            );
        }
    }

    private static async Task<HttpStatusCode> StatusAsync(ApiRig rig, string path, params (string, string)[] headers)
    {
        using var response = await rig.SendAsync(HttpMethod.Get, path, null, headers);
        return response.StatusCode;
    }

    /// <returns>The header with which requests come from this user.</returns>
    private static async Task<(string, string)> CreateTokenAsync(ApiRig rig, string user)
    {
        var request = new CreateCredentialRequest(CredentialKind.Token, "test", user);
        using var response = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/credentials",
            JsonSerializer.Serialize(request, ApiJsonContext.Default.CreateCredentialRequest)
        );
        return (
            "Authorization",
            $"Bearer {(await ApiRig.ReadAsync(response, ApiJsonContext.Default.NewCredential)).Text}"
        );
    }

    private static async Task<(string Name, string Value)> SessionAsync(ApiRig rig)
    {
        (await rig.SendAsync(HttpMethod.Put, "/v1/users/ann", $$"""{"roles":["deployer"],"password":"{{Password}}"}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        using var response = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/login",
            JsonSerializer.Serialize(
                new LoginRequest("ann", Password, Browser: true),
                ApiJsonContext.Default.LoginRequest
            )
        );
        return ("Cookie", response.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
    }
}
