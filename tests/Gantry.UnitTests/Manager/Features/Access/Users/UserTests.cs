using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Gantry.Model.Users;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

/// <summary>Tests permissions against the real API, with real tokens and cookies.</summary>
public sealed class UserTests
{
    private const string Password = "correct horse battery";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_role_in_one_stack_cannot_read_or_change_another_stack()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        (
            await rig.DeployAsync(
                "shop-annex",
                "services: {vault: {image: vault:1, volumes: ['d:/d'], x-gantry: {ingress: {host: vault.test, port: 80}}}}\nvolumes: {d: }"
            )
        ).Dispose();
        await rig.WhenInServiceAsync("shop-annex", 1);
        await rig.WaitUntilFinishedAsync();
        var dora = await CreateTokenAsync(rig, "dora", "deployer:shop");
        var theirs = rig.Store.Current.GetServices("shop-annex").Single();

        foreach (
            var list in new[]
            {
                "stacks",
                "services",
                "tasks",
                "deployments",
                "volumes",
                "networks",
                "images",
                "ingress-routes",
                "events",
                "usage/services",
                "tasks?all=true",
                "events?limit=1000",
            }
        )
        {
            var text = await GetTextAsync(rig, $"/v1/{list}", dora, HttpStatusCode.OK);
            Assert.DoesNotContain("annex", text, StringComparison.Ordinal);
            Assert.DoesNotContain("vault", text, StringComparison.Ordinal);
        }

        foreach (
            var path in new[]
            {
                "stacks/shop-annex",
                "services/vault",
                "services/shop-annex_vault",
                $"services/{theirs.Id}",
                $"services/{theirs.Id}/logs",
                "services/vault/usage",
                "tasks/vault.1",
                "volumes/shop-annex_d",
                "stacks/shop-annex/revisions",
            }
        )
            await GetTextAsync(rig, $"/v1/{path}", dora, HttpStatusCode.NotFound);
        await GetTextAsync(rig, "/v1/nodes", dora, HttpStatusCode.Forbidden);
        await GetTextAsync(rig, "/v1/nodes/n1/usage", dora, HttpStatusCode.Forbidden);
        await GetTextAsync(rig, "/v1/usage", dora, HttpStatusCode.Forbidden);
        await GetTextAsync(rig, "/v1/services/web/usage", dora, HttpStatusCode.OK);

        using var own = await rig.SendAsync(ServiceApi.Scale.Bind("web", new(2)), ("Authorization", dora));
        Assert.Equal(HttpStatusCode.Accepted, own.StatusCode);
        using var other = await rig.SendAsync(ServiceApi.Scale.Bind($"{theirs.Id}", new(2)), ("Authorization", dora));
        Assert.Equal(HttpStatusCode.NotFound, other.StatusCode);
        using var privileged = await rig.SendAsync(
            StackApi.Deploy.Bind("shop", ApiRig.Compose("services: {web: {image: web:1, privileged: true}}")),
            ("Authorization", dora)
        );
        Assert.Equal(HttpStatusCode.Forbidden, privileged.StatusCode);
        using var foreign = await rig.SendAsync(
            StackApi.Deploy.Bind(
                "shop",
                ApiRig.Compose(
                    "services: {web: {image: web:1, volumes: ['d:/d']}}\nvolumes: {d: {external: true, name: shop-annex_d}}"
                )
            ),
            ("Authorization", dora)
        );
        Assert.Equal(HttpStatusCode.Forbidden, foreign.StatusCode);
    }

    [Theory]
    [InlineData("/v1/users")]
    [InlineData("/v1/groups")]
    public async Task The_administrator_of_one_stack_gets_no_list_of_the_whole_cluster(string path)
    {
        await using var rig = await ApiRig.StartAsync();

        await GetTextAsync(rig, path, await CreateTokenAsync(rig, "sam", "admin:blog"), HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Roles_list_their_users_and_permitted_routes()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(UserApi.PutGroup.Bind("oncall", new([new(Role.Operator)])));
        await rig.CallAsync(UserApi.Put.Bind("dora", new(Roles: [new(Role.Deployer, "shop")], Groups: ["oncall"])));

        var roles = (await rig.CallAsync(UserApi.ListRoles)).Items.ToDictionary(r => r.Name);

        Assert.Equal([Role.Viewer, Role.Deployer, Role.Operator, Role.Admin], roles.Keys);
        Assert.Equal(new UserRoleHolder("dora", "shop", null), Assert.Single(roles[Role.Deployer].Holders));
        Assert.Equal(new UserRoleHolder("dora", null, "oncall"), Assert.Single(roles[Role.Operator].Holders));
        Assert.Empty(roles[Role.Viewer].Holders);
        Assert.Equal(
            ApiRoute
                .ListAll(rig)
                .Where(r => r.Rule.Access is AccessLevel.Read or AccessLevel.Write)
                .Select(r => $"{r}")
                .Order(StringComparer.Ordinal),
            roles[Role.Deployer].Actions.Select(a => a.Route).Order(StringComparer.Ordinal)
        );
        Assert.Equal(Role.Deployer, roles[Role.Admin].Actions.Single(a => a.Route == "PUT /v1/stacks/{name}").Since);
        Assert.DoesNotContain(roles[Role.Viewer].Actions, a => a.Route == "PUT /v1/stacks/{name}");
        Assert.Equal(Role.Operator, (await rig.CallAsync(UserApi.GetRole.Bind("operator"))).Name);
        using var unknown = await rig.SendAsync(UserApi.GetRole.Bind("king"));
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
    }

    [Fact]
    public async Task Names_resolve_only_to_objects_visible_to_the_caller_and_reveal_no_others()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        (await rig.DeployAsync("blog", "services: {web: {image: web:1}, vault: {image: web:1}}")).Dispose();
        await rig.WhenInServiceAsync("blog", 2);
        await rig.WaitUntilFinishedAsync();
        var dora = await CreateTokenAsync(rig, "dora", "deployer:shop");

        foreach (
            var path in new[]
            {
                "services/web",
                "services/web/runs",
                "tasks/web.1",
                "tasks?service=web",
                "tasks?stack=shop&service=web",
                "usage/tasks?service=web",
                "services/web/usage",
                "deployments/shop",
            }
        )
            Assert.DoesNotContain(
                "blog",
                await GetTextAsync(rig, $"/v1/{path}", dora, HttpStatusCode.OK),
                StringComparison.Ordinal
            );
        using var own = await rig.SendAsync(ServiceApi.Scale.Bind("web", new(2)), ("Authorization", dora));
        Assert.Equal(HttpStatusCode.Accepted, own.StatusCode);

        // Responses for existing and nonexistent objects differ only in the name.
        var theirs = rig.Store.Current.GetServices("blog").First().Id.ToString();
        var nobodys = new string('a', theirs.Length);
        foreach (
            var (path, known, unknown) in new[]
            {
                ("stacks/{0}", "blog", "nosuch"),
                ("services/{0}", "vault", "nosuch"),
                ("services/{0}", theirs, nobodys),
                ("tasks/{0}.1", "vault", "nosuch"),
                ("tasks?service={0}", "vault", "nosuch"),
                ("tasks?stack=shop&service={0}", "vault", "nosuch"),
                ("usage/tasks?stack=shop&service={0}", "vault", "nosuch"),
                ("deployments/{0}", "blog", "nosuch"),
                ("networks/{0}", "blog_default", "nosuch"),
            }
        )
        {
            var found = await GetTextAsync(
                rig,
                $"/v1/{string.Format(CultureInfo.InvariantCulture, path, known)}",
                dora,
                HttpStatusCode.NotFound
            );
            var missing = await GetTextAsync(
                rig,
                $"/v1/{string.Format(CultureInfo.InvariantCulture, path, unknown)}",
                dora,
                HttpStatusCode.NotFound
            );
            Assert.Equal(missing, found.Replace(known, unknown, StringComparison.Ordinal));
        }
    }

    /// <summary>S26.</summary>
    [Fact]
    public async Task Write_access_to_one_stack_cannot_take_resources_from_other_stacks()
    {
        await using var rig = await ApiRig.StartAsync();
        rig.Worker = ScriptedWorker.AcceptLogins;
        await rig.CallAsync(RegistryLoginApi.Put.Bind("r.example", new("ann", "x")));
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindNode("n1")! with
                    {
                        ForeignVolumes = ["pgdata", "shop_theirs"],
                        MadeVolumes =
                        [
                            new("shop_old"),
                            new("shop_db_data") { Stack = "shop" },
                            new("shop_backup_data") { Stack = "shop_backup" },
                        ],
                    }
                ),
            Ct
        );
        var dora = await CreateTokenAsync(rig, "dora", "deployer:shop");

        (await rig.SendAsync(HttpMethod.Put, "/v1/secrets/theirs", """{"value":"eA=="}"""))
            .EnsureSuccessStatusCode()
            .Dispose();
        (
            await rig.DeployAsync(
                "blog",
                "services: {web: {image: web:1, configs: [c]}}\nconfigs: {c: {content: theirs}}"
            )
        )
            .EnsureSuccessStatusCode()
            .Dispose();
        await rig.WhenInServiceAsync("blog", 1);

        Assert.Equal(HttpStatusCode.Forbidden, await DeployAsync("volumes: ['d:/d']", "volumes: {d: {name: pgdata}}"));
        Assert.Equal(
            HttpStatusCode.Forbidden,
            await DeployAsync("networks: [n]", "networks: {n: {external: true, name: other_default}}")
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            await DeployAsync("secrets: [theirs]", "secrets: {theirs: {external: true}}")
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            await DeployAsync("x-gantry: {ingress: {host: a.test, port: 80, basic_auth: theirs}}", "")
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            await DeployAsync("networks: [n]", "networks: {n: {name: blog_default}}")
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            await DeployAsync("configs: [c]", "configs: {c: {name: blog_c, content: mine}}")
        );
        Assert.Equal(HttpStatusCode.Forbidden, await DeployAsync("volumes: ['theirs:/d']", "volumes: {theirs: {}}"));
        Assert.Equal(
            HttpStatusCode.Forbidden,
            await DeployAsync("volumes: ['backup_data:/d']", "volumes: {backup_data: {}}")
        );
        Assert.Equal(
            HttpStatusCode.Accepted,
            await DeployAsync("volumes: ['old:/o', 'db_data:/d']", "volumes: {old: {}, db_data: {}}")
        );

        Assert.Equal(
            ["r.example ann", "shop@new.example dora", "shop@r.example dora"],
            rig.Store.Current.GetAll<StoredRegistryLogin>()
                .Select(login => $"{login.GetName()} {login.Username}")
                .Order()
        );

        async Task<HttpStatusCode> DeployAsync(string used, string declared)
        {
            var request = ApiRig.Compose($"services: {{web: {{image: web:1, {used}}}}}\n{declared}");
            List<RegistryLogin> logins = [new("r.example", "dora", "y"), new("new.example", "dora", "y")];
            var body = JsonSerializer.Serialize(
                request with
                {
                    Bundle = request.Bundle with { RegistryLogins = logins },
                },
                ApiJsonContext.Default.DeployRequest
            );
            using var response = await rig.SendAsync(HttpMethod.Put, "/v1/stacks/shop", body, ("Authorization", dora));
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task A_token_can_do_less_than_its_user_and_never_more()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        await CreateTokenAsync(rig, "olga", "operator");

        var reading = await CreateTokenAsync(rig, "olga", new RoleGrant(Role.Viewer));
        Assert.Equal(Role.Viewer, (await MeAsync(rig, reading)).Role);
        var inShop = await CreateTokenAsync(rig, "olga", new RoleGrant(Role.Admin, "shop"));
        var currentUser = await MeAsync(rig, inShop);
        Assert.Null(currentUser.Role);
        Assert.Equal(Role.Operator, currentUser.Stacks["shop"]);
    }

    [Fact]
    public async Task An_invitation_does_not_replace_the_last_administrator()
    {
        await using var rig = await ApiRig.StartAsync();
        var dora = ("Authorization", await CreateTokenAsync(rig, "dora", "admin"));
        var invited = new User("typo@example.com", [new(Role.Admin)], TimeProvider.System.GetUtcNow())
        {
            IsInvited = true,
        };
        await rig.Store.UpdateAsync(tx => tx.Put(invited), TestContext.Current.CancellationToken);

        using var demoted = await rig.SendAsync(UserApi.Put.Bind("dora", new([new(Role.Viewer)])), dora);

        Assert.False(demoted.IsSuccessStatusCode);
    }

    [Fact]
    public async Task Removing_a_user_revokes_their_join_tokens()
    {
        await using var rig = await ApiRig.StartAsync();
        var bob = ("Authorization", await CreateTokenAsync(rig, "bob", "admin"));
        await CreateTokenAsync(rig, "ana", "admin");
        using var created = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/join-tokens",
            """{"role":"worker","lifeSeconds":600,"uses":1}""",
            bob
        );
        Assert.Single(rig.Store.Current.JoinTokens);

        using var removed = await rig.SendAsync(HttpMethod.Delete, "/v1/users/bob");

        Assert.Empty(rig.Store.Current.JoinTokens);
    }

    [Fact]
    public async Task The_tokens_of_another_user_can_be_neither_seen_nor_revoked_nor_created()
    {
        await using var rig = await ApiRig.StartAsync();
        var (ana, olga) = (
            await CreateTokenAsync(rig, "ana", "admin"),
            ("Authorization", await CreateTokenAsync(rig, "olga", "operator"))
        );
        var theirs = rig.Store.Current.Credentials.Single(c => c.User == "ana").Id;

        var listed = await GetTextAsync(rig, "/v1/credentials", olga.Item2, HttpStatusCode.OK);
        using var revoked = await rig.SendAsync(UserApi.RevokeCredential.Bind($"{theirs}"), olga);
        using var created = await rig.SendAsync(
            UserApi.CreateCredential.Bind(new(CredentialKind.Token, "mine", User: "ana")),
            olga
        );

        var own = Assert.Single(
            JsonSerializer.Deserialize(listed, ApiJsonContext.Default.ListResponseUserCredentialItem)!.Items
        );
        Assert.Equal(("olga", true), (own.User, own.LastUsedAt is not null));
        Assert.Equal((HttpStatusCode.NotFound, HttpStatusCode.Forbidden), (revoked.StatusCode, created.StatusCode));
        Assert.Equal(Role.Admin, (await MeAsync(rig, ana)).Role);
    }

    [Fact]
    public async Task An_expired_token_is_rejected()
    {
        await using var rig = await ApiRig.StartAsync();
        var olga = await CreateTokenAsync(rig, "olga", "operator");
        using var before = await rig.SendAsync(NodeApi.List, ("Authorization", olga));
        Assert.Equal(HttpStatusCode.OK, before.StatusCode);

        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.Credentials.Single(c => c.User == "olga") with
                    {
                        ExpiresAt = TimeProvider.System.GetUtcNow(),
                    }
                ),
            Ct
        );

        using var after = await rig.SendAsync(NodeApi.List, ("Authorization", olga));
        Assert.Equal(HttpStatusCode.Unauthorized, after.StatusCode);
    }

    [Fact]
    public async Task An_administrator_who_cannot_log_in_does_not_replace_the_last_one()
    {
        await using var rig = await ApiRig.StartAsync();
        var ana = ("Authorization", await CreateTokenAsync(rig, "ana", "admin"));
        using var bot = await rig.SendAsync(UserApi.Put.Bind("bot", new([new(Role.Admin)])), ana);
        var stepDown = UserApi.Put.Bind("ana", new([new(Role.Viewer)]));

        using var refused = await rig.SendAsync(stepDown, ana);
        await CreateTokenAsync(rig, "bot");
        using var accepted = await rig.SendAsync(stepDown, ana);

        Assert.Equal(
            (HttpStatusCode.UnprocessableEntity, HttpStatusCode.OK),
            (refused.StatusCode, accepted.StatusCode)
        );
    }

    [Fact]
    public async Task A_user_inherits_group_permissions()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.CallAsync(UserApi.PutGroup.Bind("ops", new([new(Role.Operator)])));
        var olga = await CreateTokenAsync(rig, "olga", "viewer");
        Assert.Equal(Role.Viewer, (await MeAsync(rig, olga)).Role);

        await rig.CallAsync(UserApi.Put.Bind("olga", new(Roles: [new(Role.Viewer)], Groups: ["ops"])));

        Assert.Equal(Role.Operator, (await MeAsync(rig, olga)).Role);
    }

    [Theory]
    [InlineData("operator", "olga", false)]
    [InlineData("admin", null, false)]
    [InlineData("admin", null, true)]
    public async Task A_user_creates_a_token_for_themselves(string role, string? named, bool isLimited)
    {
        await using var rig = await ApiRig.StartAsync();
        var own = await CreateTokenAsync(rig, "olga", role);
        if (isLimited)
            own = await CreateTokenAsync(rig, "olga", new RoleGrant(Role.Admin));

        using var response = await rig.SendAsync(
            UserApi.CreateCredential.Bind(new(CredentialKind.Token, "mine", named)),
            ("Authorization", own)
        );

        Assert.Equal("olga", (await ApiRig.ReadAsync(response, ApiJsonContext.Default.NewCredential)).Credential.User);
    }

    [Fact]
    public async Task A_short_lived_token_cannot_create_another()
    {
        await using var rig = await ApiRig.StartAsync();
        await CreateTokenAsync(rig, "olga", "operator");
        var request = new CreateCredentialRequest(CredentialKind.Token, "job", "olga");
        using var first = await rig.SendAsync(UserApi.CreateCredential.Bind(request with { LifeSeconds = 3600 }));
        var token = (await ApiRig.ReadAsync(first, ApiJsonContext.Default.NewCredential)).Text;

        using var second = await rig.SendAsync(
            UserApi.CreateCredential.Bind(request),
            ("Authorization", $"Bearer {token}")
        );

        Assert.Equal(HttpStatusCode.Forbidden, second.StatusCode);
    }

    [Fact]
    public async Task A_restricted_token_cannot_create_a_more_privileged_token()
    {
        await using var rig = await ApiRig.StartAsync();
        await CreateTokenAsync(rig, "olga", "operator");
        var limited = ("Authorization", await CreateTokenAsync(rig, "olga", new RoleGrant(Role.Viewer)));
        const string Wish = """{"kind":"token","name":"more"}""";

        using var more = await rig.SendAsync(HttpMethod.Post, "/v1/credentials", Wish, limited);
        Assert.Equal(HttpStatusCode.Forbidden, more.StatusCode);
        var others = rig.Store.Current.Credentials.First(c => c.Roles.Count == 0).Id;
        using var revoked = await rig.SendAsync(UserApi.RevokeCredential.Bind($"{others}"), limited);
        Assert.Equal(HttpStatusCode.Forbidden, revoked.StatusCode);

        using var full = await rig.SendAsync(
            HttpMethod.Post,
            "/v1/credentials",
            Wish,
            ("Authorization", await CreateTokenAsync(rig, "olga"))
        );
        Assert.Equal(HttpStatusCode.OK, full.StatusCode);
        var own = rig.Store.Current.Credentials.Single(c => c.Roles.Count > 0).Id;
        using var ended = await rig.SendAsync(UserApi.RevokeCredential.Bind($"{own}"), limited);
        Assert.Equal(HttpStatusCode.OK, ended.StatusCode);
    }

    [Fact]
    public async Task An_access_key_signature_is_single_use_and_bound_to_the_request_body()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        await CreateTokenAsync(rig, "ci", "deployer");
        using var created = await rig.SendAsync(
            UserApi.CreateCredential.Bind(new(CredentialKind.AccessKey, "ci", User: "ci"))
        );
        Assert.True(
            EncodedCredential.TryParse(
                (await ApiRig.ReadAsync(created, ApiJsonContext.Default.NewCredential)).Text,
                out var key
            )
        );
        const string Path = "/v1/services/web/scale?dryRun=true";
        const string Body = """{"replicas":2}""";

        var signature =
            $"{RequestSignature.Sign(key, "POST", Path, Encoding.UTF8.GetBytes(Body), TimeProvider.System.GetUtcNow())}";
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(Path, Body, signature));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(Path, Body, signature));

        string Fresh(DateTimeOffset timestamp) =>
            $"{RequestSignature.Sign(key, "POST", Path, Encoding.UTF8.GetBytes(Body), timestamp)}";
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(Path, """{"replicas":9}""", Fresh(TimeProvider.System.GetUtcNow()))
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync("/v1/services/web/restart", Body, Fresh(TimeProvider.System.GetUtcNow()))
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(Path, Body, Fresh(TimeProvider.System.GetUtcNow().AddMinutes(-6)))
        );
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(Path, Body, $"Bearer {key}"));
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync("/v1/services/web/scale?dryRun=false", Body, Fresh(TimeProvider.System.GetUtcNow()))
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(
                Path,
                Body,
                $"{RequestSignature.Sign(key, "PUT", Path, Encoding.UTF8.GetBytes(Body), TimeProvider.System.GetUtcNow())}"
            )
        );

        // A captured signature cannot be reused for a different request.
        var seen = RequestSignature.Sign(
            key,
            "POST",
            Path,
            Encoding.UTF8.GetBytes(Body),
            TimeProvider.System.GetUtcNow()
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(Path, Body, $"{seen with { Nonce = new string('0', 24) }}")
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(Path, Body, $"{seen with { Time = seen.Time + 1 }}")
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(
                Path,
                """{"replicas":9}""",
                $"{seen with { Body = RequestSignature.ComputeHash("""{"replicas":9}"""u8) }}"
            )
        );
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await StatusAsync(Path, Body, Fresh(TimeProvider.System.GetUtcNow().AddMinutes(6)))
        );
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(Path, Body, $"{seen}"));

        async Task<HttpStatusCode> StatusAsync(string path, string body, string authorization)
        {
            using var response = await rig.SendAsync(HttpMethod.Post, path, body, ("Authorization", authorization));
            return response.StatusCode;
        }
    }

    [Theory]
    [InlineData("time=TIME,nonce=1,body=0,signature=0", "does not match")]
    [InlineData("time=1,nonce=1,body=0,signature=0", "300 s")]
    [InlineData("time=1800000000000000,nonce=1,body=0,signature=0", "300 s")]
    [InlineData("signature=0", "must have the form")]
    public async Task A_refused_signature_says_why(string fields, string reason)
    {
        await using var rig = await ApiRig.StartAsync();
        fields = fields.Replace(
            "TIME",
            $"{TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()}",
            StringComparison.Ordinal
        );
        var header = $"{RequestSignature.Scheme} key={rig.Store.Current.Settings.ClusterId},{fields}";

        using var response = await rig.SendAsync(StackApi.List, ("Authorization", header));

        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        Assert.Matches($"The signature was refused.*{reason}", await response.Content.ReadAsStringAsync(Ct));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public async Task A_new_leader_refuses_a_replay_and_the_command_line_signs_again(int minutesAhead)
    {
        await using var rig = await ApiRig.StartAsync();
        await CreateTokenAsync(rig, "ci", "viewer");
        using var created = await rig.SendAsync(
            UserApi.CreateCredential.Bind(new(CredentialKind.AccessKey, "key", User: "ci"))
        );
        var text = (await ApiRig.ReadAsync(created, ApiJsonContext.Default.NewCredential)).Text;
        Assert.True(EncodedCredential.TryParse(text, out var key));
        var signedAt = TimeProvider.System.GetUtcNow().AddMinutes(minutesAhead);
        var header = ("Authorization", $"{RequestSignature.Sign(key, "GET", "/v1/stacks", [], signedAt)}");
        using var first = await rig.SendAsync(StackApi.List, header);

        await rig.RestartApiAsync();
        using var replay = await rig.SendAsync(StackApi.List, header);
        var cli = new CliRun { Clock = TimeProvider.System, ["GANTRY_TOKEN"] = text };

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Unauthorized), (first.StatusCode, replay.StatusCode));
        Assert.Equal(0, (await cli.RunAsync("stack", "ls", "--host", $"unix://{rig.SocketPath}")).ExitCode);
    }

    [Fact]
    public async Task An_open_stream_ends_when_its_token_is_revoked()
    {
        await using var rig = await ApiRig.StartAsync();
        var vera = await CreateTokenAsync(rig, "vera", "viewer");
        using var stream = await rig.SendAsync(StackApi.List.WithQuery("watch", true), ("Authorization", vera));
        var body = await stream.Content.ReadAsStreamAsync(Ct);
        Assert.True(await body.ReadAsync(new byte[1], Ct) > 0);

        using var removed = await rig.SendAsync(UserApi.Remove.Bind("vera"));

        Assert.Equal(HttpStatusCode.OK, removed.StatusCode);
        await Assert.ThrowsAnyAsync<IOException>(() => body.CopyToAsync(Stream.Null, Ct));
    }

    [Fact]
    public async Task Guessing_a_password_is_answered_with_429_after_ten_attempts()
    {
        await using var rig = await ApiRig.StartAsync();

        for (var i = 0; i < 10; i++)
        {
            using var invalid = await LogInAsync(rig, new LoginRequest("ana", "wrong"));
            Assert.Equal(HttpStatusCode.Unauthorized, invalid.StatusCode);
        }

        using var rejected = await LogInAsync(rig, new LoginRequest("ana", "wrong"));
        Assert.Equal(HttpStatusCode.TooManyRequests, rejected.StatusCode);
        Assert.True(rejected.Headers.RetryAfter?.Delta > TimeSpan.Zero);
    }

    /// <summary>S13 and S49.</summary>
    [Fact]
    public async Task The_first_user_needs_the_setup_code_and_gets_a_cookie_that_other_sites_cannot_use()
    {
        await using var rig = await ApiRig.StartAsync();
        using var requested = await rig.SendAsync(LoginApi.GetWebUiAccess);
        var code = (await ApiRig.ReadAsync(requested, ApiJsonContext.Default.WebUiAccessResponse)).Code;
        using var guessed = await LogInAsync(rig, new LoginRequest("ana", Password, "0000", Browser: true));
        Assert.Equal(HttpStatusCode.Unauthorized, guessed.StatusCode);

        using var first = await LogInAsync(rig, new LoginRequest("ana", Password, code, Browser: true));

        Assert.Equal(HttpStatusCode.OK, first.StatusCode);
        var cookie = Assert.Single(first.Headers.GetValues("Set-Cookie"));
        Assert.Matches("^__Host-gantry=gantry-session-.*; path=/; secure; samesite=strict; httponly$", cookie);
        Assert.DoesNotContain("gantry-session", await first.Content.ReadAsStringAsync(Ct), StringComparison.Ordinal);
        using var again = await LogInAsync(rig, new LoginRequest("eve", Password, code, Browser: true));
        Assert.Equal(HttpStatusCode.Conflict, again.StatusCode);

        var before = ("Cookie", cookie.Split(';')[0]);
        using var second = await rig.SendAsync(
            LoginApi.LogIn.Bind(new LoginRequest("ana", Password, Browser: true)),
            before,
            ("Origin", "http://localhost")
        );
        using var replaced = await rig.SendAsync(LoginApi.GetCaller, before);
        Assert.Equal(HttpStatusCode.Unauthorized, replaced.StatusCode);

        var session = ("Cookie", second.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        using var foreign = await rig.SendAsync(LoginApi.LogOut, session, ("Origin", "https://evil.test"));
        Assert.Equal(HttpStatusCode.Forbidden, foreign.StatusCode);
        using var own = await rig.SendAsync(LoginApi.LogOut, session, ("Origin", "http://localhost"));
        Assert.Equal(HttpStatusCode.NoContent, own.StatusCode);
        using var over = await rig.SendAsync(LoginApi.GetCaller, session);
        Assert.Equal(HttpStatusCode.Unauthorized, over.StatusCode);
    }

    [Fact]
    public async Task A_password_change_requires_the_old_password_and_ends_the_sessions()
    {
        await using var rig = await ApiRig.StartAsync();
        using var stored = await rig.SendAsync(
            UserApi.Put.Bind("vera", new PutUserRequest([new RoleGrant(Role.Viewer)], Password: Password))
        );
        Assert.Equal(HttpStatusCode.OK, stored.StatusCode);
        using var login = await LogInAsync(rig, new LoginRequest("vera", Password, Browser: true));
        var session = ("Cookie", login.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);

        using var elsewhere = await LogInAsync(rig, new LoginRequest("vera", Password));
        var commandLine = await ApiRig.ReadAsync(elsewhere, ApiJsonContext.Default.LoginResponse);
        var script = await CreateTokenAsync(rig, "vera");

        Assert.Equal(HttpStatusCode.Unauthorized, await ChangeAsync("a guessed password", "new horse battery"));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await ChangeAsync(Password, "short"));
        Assert.Equal(HttpStatusCode.OK, await ChangeAsync(Password, "new horse battery"));

        using var over = await rig.SendAsync(LoginApi.GetCaller, session);
        using var old = await LogInAsync(rig, new LoginRequest("vera", Password));
        using var current = await LogInAsync(rig, new LoginRequest("vera", "new horse battery"));
        Assert.Equal(
            (HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized, HttpStatusCode.OK),
            (over.StatusCode, old.StatusCode, current.StatusCode)
        );
        await GetTextAsync(rig, "/v1/me", $"Bearer {commandLine.Text}", HttpStatusCode.Unauthorized);
        await GetTextAsync(rig, "/v1/me", script, HttpStatusCode.OK);

        async Task<HttpStatusCode> ChangeAsync(string from, string to)
        {
            using var response = await rig.SendAsync(
                LoginApi.ChangePassword.Bind(new ChangePasswordRequest(from, to)),
                session,
                ("Origin", "http://localhost")
            );
            return response.StatusCode;
        }
    }

    [Theory]
    [InlineData("/v1/users/vera", """{"roles":["deployer"]}""", HttpStatusCode.Unauthorized)]
    [InlineData("/v1/users/vera", """{"groups":[]}""", HttpStatusCode.Unauthorized)]
    [InlineData("/v1/groups/team", """{"roles":["operator"]}""", HttpStatusCode.Unauthorized)]
    [InlineData("/v1/users/vera", """{"roles":["viewer"],"allowAdd":["cap_add=NET_ADMIN"]}""", HttpStatusCode.OK)]
    [InlineData("/v1/groups/team", """{"roles":["deployer:shop"]}""", HttpStatusCode.OK)]
    public async Task A_session_ends_when_the_roles_of_its_user_change_but_not_on_other_changes(
        string path,
        string change,
        HttpStatusCode expected
    )
    {
        await using var rig = await ApiRig.StartAsync();
        using var group = await rig.SendAsync(UserApi.PutGroup.Bind("team", new([new(Role.Deployer, "shop")])));
        using var user = await rig.SendAsync(
            UserApi.Put.Bind("vera", new(Roles: [new(Role.Viewer)], Groups: ["team"], Password: Password))
        );
        using var login = await LogInAsync(rig, new LoginRequest("vera", Password, Browser: true));

        using var changed = await rig.SendAsync(HttpMethod.Put, path, change);

        using var currentUser = await rig.SendAsync(
            LoginApi.GetCaller,
            ("Cookie", login.Headers.GetValues("Set-Cookie").Single().Split(';')[0])
        );
        Assert.Equal((HttpStatusCode.OK, expected), (changed.StatusCode, currentUser.StatusCode));
    }

    private static async Task<string> GetTextAsync(
        ApiRig rig,
        string path,
        string authorization,
        HttpStatusCode expected
    )
    {
        using var response = await rig.SendAsync(HttpMethod.Get, path, null, ("Authorization", authorization));
        var text = await response.Content.ReadAsStringAsync(Ct);
        Assert.True(response.StatusCode == expected, $"{path} answered {(int)response.StatusCode}: {text}");
        return text;
    }

    private static async Task<CallerItem> MeAsync(ApiRig rig, string authorization) =>
        JsonSerializer.Deserialize(
            await GetTextAsync(rig, "/v1/me", authorization, HttpStatusCode.OK),
            ApiJsonContext.Default.CallerItem
        )!;

    private static Task<HttpResponseMessage> LogInAsync(ApiRig rig, LoginRequest request) =>
        rig.SendAsync(LoginApi.LogIn.Bind(request));

    /// <returns>The header with which requests come from a new user with this role.</returns>
    internal static async Task<string> CreateTokenAsync(ApiRig rig, string user, string role)
    {
        Assert.True(RoleGrant.TryParse(role, out var grant));
        using var created = await rig.SendAsync(UserApi.Put.Bind(user, new([grant])));
        Assert.Equal(HttpStatusCode.OK, created.StatusCode);
        return await CreateTokenAsync(rig, user);
    }

    private static async Task<string> CreateTokenAsync(ApiRig rig, string user, params RoleGrant[] roles)
    {
        var request = new CreateCredentialRequest(CredentialKind.Token, "test", user, roles);
        using var response = await rig.SendAsync(UserApi.CreateCredential.Bind(request));
        return $"Bearer {(await ApiRig.ReadAsync(response, ApiJsonContext.Default.NewCredential)).Text}";
    }
}
