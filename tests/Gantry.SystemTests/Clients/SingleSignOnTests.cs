using System.Diagnostics;
using System.Runtime.CompilerServices;
using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Microsoft.Playwright;
using OtpNet;

namespace Gantry.SystemTests.Clients;

/// <summary>Logins with Chromium and npm's oidc-provider, tokens of a CI system, and one-time passwords.</summary>
public sealed class SingleSignOnTests : IDisposable
{
    private readonly int _port = Ports.FindFree(1)[0];
    private Process? _provider;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Issuer => $"http://127.0.0.1:{_port}";

    [Fact]
    public async Task Groups_of_the_provider_become_roles_and_a_local_admin_gets_in_without_it()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 1, Ct);
        var node = cluster.Nodes[0];
        await StartAsync(cluster, node.Machine.Network.Enter);
        await cluster.RunAsync(
            node,
            $"{Guide.ReadScript("users.md", "Single sign-on")}echo '{PageBrowser.Password}' | gantry user create ann --role admin --password-stdin"
        );
        await using var browser = await PageBrowser.StartAsync(node.Machine.Network, Ct);
        var page = browser.Page;

        await SignOnAsync("guest");
        await page.GetByText("No group in the claim 'realm_access.roles' of guest@example.com").WaitForAsync();
        await SignOnAsync("dora");
        await Button("Log out").WaitForAsync();
        Assert.Contains(
            "developers",
            await cluster.RunAsync(node, "gantry user inspect dora@example.com"),
            StringComparison.Ordinal
        );

        var enter = string.Join(' ', node.Machine.Network.Enter);
        var remote =
            $"unset GANTRY_HOST; export GANTRY_CONFIG={node.ConfigPath}; remote() {{ {enter} \"$0\" \"$@\"; }}";
        var login = cluster.RunAsync(
            node,
            $"{remote}; mkfifo code; remote login {node.Address} --sso <> code > prompt; remote network ls"
        );
        var prompt = Path.Combine(node.Folder, "prompt");
        await cluster.WaitUntilAsync(
            () => File.Exists(prompt) && File.ReadAllText(prompt).Contains("Code:", StringComparison.Ordinal),
            "the command asks for a code"
        );
        await browser.GotoAsync((await File.ReadAllLinesAsync(prompt, Ct))[0]["Open ".Length..]);
        var code = (await page.InnerTextAsync("body")).Trim().Split('\n')[^1];
        await cluster.RunAsync(node, $"echo {code} > code");
        await login;
        (await node.Admin.RunScriptAsync($"{remote}; remote user ls", Ct)).Expect(ExitCode.Unauthorised);

        _provider!.Kill();
        await page.Context.ClearCookiesAsync();
        await LogInAsync();
        await Button("Log out").WaitForAsync();
        await browser.GotoAsync($"{node.Address}/settings");
        await Button("Turn on").ClickAsync();
        var totp = new Totp(Base32Encoding.ToBytes(await page.InnerTextAsync(".secret code")));
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        await page.GetByLabel("Your password").FillAsync(PageBrowser.Password);
        await page.GetByRole(AriaRole.Textbox, new() { Name = "One-time password" }).FillAsync(totp.ComputeTotp(now));
        await Button("Confirm").ClickAsync();
        await browser.OutcomeAsync("Turn on one-time passwords");
        await cluster.RunAsync(node, "gantry secret rotate-key");

        var used =
            $"{remote}; printf '%s\\n' '{PageBrowser.Password}' {totp.ComputeTotp(now)} | remote login {node.Address} -u ann --password-stdin";
        Assert.Contains("Wrong or used", $"{await node.Admin.RunScriptAsync(used, Ct)}", StringComparison.Ordinal);
        await page.Context.ClearCookiesAsync();
        await LogInAsync();
        await page.GetByLabel("One-time password")
            .FillAsync(totp.ComputeTotp(TimeProvider.System.GetUtcNow().UtcDateTime.AddSeconds(30)));
        await Button("Log in").ClickAsync();
        await Button("Log out").WaitForAsync();
        await cluster.RunAsync(node, $"gantry user update ann --totp-rm; {used}");

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        async Task SignOnAsync(string user)
        {
            await page.Context.ClearCookiesAsync();
            await browser.GotoAsync(node.Address);
            await Button("Use single sign-on").ClickAsync();
            await page.FillAsync("input[name=login]", user);
            await page.FillAsync("input[name=password]", "any");
            await Button("Sign-in").ClickAsync();
            await Button("Continue").ClickAsync();
        }

        async Task LogInAsync()
        {
            await browser.GotoAsync(node.Address);
            await page.GetByLabel("User name").FillAsync("ann");
            await page.GetByLabel("Password").FillAsync(PageBrowser.Password);
            await Button("Log in").ClickAsync();
        }
    }

    [Fact]
    public async Task A_job_deploys_with_its_token_and_other_tokens_are_refused_with_the_reason()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 1, Ct);
        var node = cluster.Nodes[0];
        await StartAsync(cluster, enter: []);
        await cluster.RunAsync(
            node,
            $"ISSUER={Issuer}\n{Guide.ReadScript("users.md", "Deploy from CI without a secret")}"
        );
        const string Claims = "repository=acme/shop&ref=refs/tags/v1";

        (await RunAsync(Claims, "gantry service create -d --no-resolve-image --replicas 0 --name shop web:1")).Expect(
            ExitCode.Ok
        );

        await cluster.RunAsync(node, $"curl -fsS --noproxy '*' {Issuer}/rotate");
        (await RunAsync(Claims, "gantry stack ls")).Expect(ExitCode.Ok);
        (await RunAsync(Claims, "gantry token create forever")).Expect(ExitCode.Unauthorised);
        (string Claims, string Command, string Reason)[] refused =
        [
            ($"{Claims}&life=-600", "", "has expired"),
            ($"{Claims}&aud=other", "", "another audience"),
            ($"{Claims}&iss=https://other.test", "", "is not trusted"),
            ("repository=acme/shop&ref=refs/heads/main", "", "does not match the trust rules"),
            (Claims, "GANTRY_TOKEN=${GANTRY_TOKEN%.*}.AAAA ", "is not signed"),
        ];
        foreach (var (claims, command, reason) in refused)
        {
            (await RunAsync(claims, $"{command}gantry stack ls")).Expect(ExitCode.Unauthorised);
            Assert.Contains(reason, await cluster.RunAsync(node, "gantry events"), StringComparison.Ordinal);
        }

        var watch = RunAsync(Claims, "gantry service ls --stack shop --watch > watched");
        var file = Path.Combine(node.Folder, "watched");
        await cluster.WaitUntilAsync(
            () => File.Exists(file) && File.ReadAllText(file).Contains("shop_shop", StringComparison.Ordinal),
            "the watch has started"
        );
        await cluster.RunAsync(node, "gantry user untrust ci");
        (await watch).Expect(ExitCode.Unauthorised);
        (await RunAsync(Claims, "gantry stack ls")).Expect(ExitCode.Unauthorised);

        Task<CommandOutcome> RunAsync(string claims, string script) =>
            node.Admin.RunScriptAsync(
                $"export GANTRY_TOKEN=$(curl -fsS --noproxy '*' '{Issuer}/mint?{claims}'); {script}",
                Ct
            );
    }

    public void Dispose()
    {
        _provider?.Kill();
        _provider?.Dispose();
    }

    private async Task StartAsync(
        ManagerCluster cluster,
        IReadOnlyList<string> enter,
        [CallerFilePath] string here = ""
    )
    {
        Assert.SkipUnless(
            Directory.Exists("/opt/oidc-provider/node_modules"),
            "No oidc-provider: run ./dev install test."
        );
        var node = cluster.Nodes[0];
        string[] command =
        [
            .. enter,
            "node",
            Path.Combine(Path.GetDirectoryName(here)!, "oidc-provider.mjs"),
            $"{_port}",
            $"{node.Address}/v1/login/sso/callback",
        ];
        _provider = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        );
        await File.WriteAllTextAsync(Path.Combine(node.Folder, "secret"), "client secret", Ct);
        node.Options =
        [
            $"--oidc-issuer={Issuer}",
            "--oidc-client-id=gantry",
            "--oidc-groups-claim=realm_access.roles",
            $"--oidc-client-secret-file={node.Folder}/secret",
        ];
        await cluster.StartAsync();
        await cluster.RunAsync(
            node,
            $"{string.Join(' ', enter)} curl -fsS --noproxy '*' --retry 30 --retry-delay 1 --retry-connrefused {Issuer}/jwks"
        );
    }
}
