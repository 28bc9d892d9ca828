using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Host.Files;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Runs the commands of docs/push-to-deploy.md from a laptop, against one server and Gitea.</summary>
[Collection(nameof(Alone))]
public sealed class PushToDeployTests : IDisposable
{
    private const string Tutorial = "push-to-deploy.md";
    private const string Mirror = $"{LabInternet.Address}:5000";

    private readonly WorkFolder _home = new("laptop");
    private GantryCommand _laptop = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task A_push_is_built_and_released_and_a_branch_has_a_shop_until_it_is_deleted()
    {
        await using var lab = await Lab.StartAsync(1, Ct);
        var (machine, network) = (lab.Machines[0], lab.Switch.Neighbour);
        using var internet = new LabInternet(network);
        await internet.StartAcmeAsync(Ct);
        using var mirror = await RegistryMirror.StartAsync(Mirror, "lab/debian:12", network.EnterNetwork, Ct);
        await using var server = await SshServer.StartAsync(machine, Ct);
        await PrepareAsync(machine, server, network, internet);

        Assert.Contains("COPY shop.py", await FollowAsync("Build and deploy"), StringComparison.Ordinal);
        await using var orders = new OrderWriter(
            network,
            machine,
            await RunAsync("gantry certificate inspect internal-ca --pem")
        );
        await FollowAsync("Push a change");
        await WaitForCheckAsync("gantry/shop", "success");
        Assert.Contains("\"version\":\"2\"", await GetPageAsync("https://shop.test"), StringComparison.Ordinal);
        var before = await ListObjectsAsync(machine);

        await FollowAsync("Give each branch a URL");
        var url = Regex
            .Match(
                await WaitForCheckAsync("gantry/shop-feature-cart", "success"),
                @"https://feature-cart-\w+\.preview\.test"
            )
            .Value;
        Assert.Equal("401", await GetPageAsync($"-o /dev/null -w '%{{http_code}}' {url}"));
        const string Login = "-u preview:$(gantry env ls -p shop --previews | sed -n s/^GANTRY_PREVIEW_PASSWORD=//p)";
        Assert.Matches("\"orders\":0,.*\"version\":\"cart\"", await GetPageAsync($"{Login} {url}"));
        Assert.Contains(url, await RunAsync("gantry status shop"), StringComparison.Ordinal);

        await FollowAsync("Push a build that needs too much memory");
        await WaitForCheckAsync("gantry/shop-feature-cart", "failure");
        Assert.Contains("killed at its memory limit", await RunAsync("gantry source ls"), StringComparison.Ordinal);
        Assert.Contains("cart", await GetPageAsync($"{Login} {url}"), StringComparison.Ordinal);

        await FollowAsync("Delete the branch");
        var after = "";
        await Eventually.HoldsAsync(
            async _ => (after = await ListObjectsAsync(machine)) == before,
            Eventually.StartTimeout,
            () => Task.FromResult($"The server has what it had before the branch:\n{before}\nbut it has:\n{after}"),
            Ct
        );
        await orders.StopAsync();
        Assert.Equal("", orders.LastFailure);
        Assert.Contains(
            $"\"orders\":{orders.Acknowledged.Count},",
            await GetPageAsync("https://shop.test"),
            StringComparison.Ordinal
        );
    }

    private static string GetSample([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(here, "../../../../samples/shop"));

    private async Task<string> ListObjectsAsync(LabMachine machine)
    {
        var docker = $"docker -H unix://{machine.Engine.SocketPath}";
        return await RunAsync(
            $"sleep 1; {{ {docker} volume ls -q; {docker} network ls -q; {docker} images --format '{{{{.ID}}}} {{{{.Repository}}}}' | grep -v /shop/report; {docker} ps -a --format '{{{{.Names}}}}' | grep -v report; gantry stack ls -q; gantry secret ls -q; gantry config ls -q; gantry image ls | grep -o 'gantry.internal[^ ]*'; }} | sort"
        );
    }

    private async Task PrepareAsync(LabMachine machine, SshServer server, HostNamespace network, LabInternet internet)
    {
        var token = await internet.StartGiteaAsync(Ct);
        await server.RunScriptAsync($"cat {internet.CertificateFile} >>/etc/ssl/certs/ca-certificates.crt", Ct);
        await BuilderImage.ImportAsync(machine.Engine.SocketPath, Mirror, Ct);
        _home.Write("token", token);
        _home.Write(".gitconfig", "[user]\nname = Ana\nemail = ana@example.com\n[init]\ndefaultBranch = main\n");
        _laptop = new GantryCommand(_home.FullPath)
        {
            Network = network,
            ["PATH"] =
                $"{await SshServer.CreateClientAsync([server], Ct)}:{Environment.GetEnvironmentVariable("PATH")}",
            ["GIT_SSL_CAINFO"] = internet.CertificateFile,
            ["SERVER"] = machine.Address,
            ["NODE"] = machine.Name,
            ["REPOSITORY"] = LabInternet.Repository,
        };
        await HostTool.RunAsync(Ct, "cp", "-r", GetSample(), _home.GetPath("shop"));

        // A development build has many files, so the machine gets a script that runs it.
        var binary = GantryBinary.IsDebugBuild
            ? $"--binary {_home.Write("gantry", $"#!/bin/sh\nexec {GantryBinary.Path} \"$@\"\n")}"
            : "";
        await RunAsync(
            $"""
            git init -q; git remote add origin {LabInternet.Repository.Replace(
                "//",
                $"//ana:{token}@",
                StringComparison.Ordinal
            )}
            gantry cluster init root@$SERVER {binary}
            gantry cluster update --builder-image {BuilderImage.Name} --down-after 1m
            gantry image push lab/postgres:15 lab/redis:7 lab/nginx:1
            """
        );
    }

    private Task<string> FollowAsync(string heading) => RunAsync(Guide.ReadScript(Tutorial, heading));

    private Task<string> GetPageAsync(string url) => RunAsync($"curl -ksS --connect-to ::$SERVER: {url}");

    /// <returns>Gitea's combined status of the clone's last commit.</returns>
    private async Task<string> WaitForCheckAsync(string context, string state)
    {
        var status = "";
        var request =
            $"cd shop; sleep 1; curl -ksS -H \"Authorization: token $(cat ../token)\" https://{LabInternet.Address}:3000/api/v1/repos/ana/shop/commits/$(git rev-parse HEAD)/status";
        await Eventually.HoldsAsync(
            async ct =>
                Regex.IsMatch(
                    status = (await _laptop.RunScriptAsync(request, ct)).Output,
                    $"\"state\":\"{state}\".*\"context\":\"{context}"
                ),
            2 * Eventually.StartTimeout,
            async () => $"{context} is {state}: {status}\n{await RunAsync("gantry source ls --no-trunc")}",
            Ct
        );
        return status;
    }

    private async Task<string> RunAsync(string script)
    {
        var outcome = (await _laptop.RunScriptAsync($"cd shop\n{script}", Ct)).ExpectSuccess();
        return outcome.Output + outcome.Errors;
    }
}
