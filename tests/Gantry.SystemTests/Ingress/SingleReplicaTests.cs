using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>The most common web application: one replica of gunicorn, with a volume for uploads.</summary>
[MostlyWaits]
public sealed class SingleReplicaTests
{
    private const string Application = """
        import os, time
        if os.environ["VERSION"] == "bad":
            raise SystemExit(1)
        def app(environ, start_response):
            with open("/uploads/log", "ab") as log:
                log.write(environ["wsgi.input"].read() + b"\n")
            time.sleep(0.02)
            start_response("200 OK", [])
            return [b"done"]
        """;

    private const string Compose = """
        services:
          web:
            image: lab/debian:12
            command: gunicorn --bind :8000 --chdir /app --preload app:app
            configs: [{source: app, target: /app/app.py}]
            environment: {VERSION: "${VERSION}"}
            volumes: [uploads:/uploads]
            x-gantry: {ingress: {host: shop.test, port: 8000}}
        configs:
          app: {file: app.py}
        volumes: {uploads: }
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ten_deploys_of_which_one_is_bad_lose_no_upload_and_repeat_none()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.AllowLateHeartbeatsAsync(Ct);

        // The worker runs only the ingress.
        var edge = cluster.Workers[0].Machine;
        await cluster.Server.RunScriptAsync($"gantry node cordon {edge.Name}", Ct);
        await ShopImages.LoadAsync(["lab/debian:12"], [cluster.ServerMachine], Ct);
        var folder = Directory.CreateDirectory($"{cluster.ClientFolder}/shop").FullName;
        await File.WriteAllTextAsync($"{folder}/app.py", Application, Ct);
        await File.WriteAllTextAsync($"{folder}/compose.yaml", Compose, Ct);
        var curl =
            $"nsenter --net=/run/netns/{cluster.Lab.Switch.Neighbour.Name} curl -s -m 60 -H 'Host: shop.test' -w ' %{{http_code}}\\n' http://{edge.Address}";

        var codes = await RunAsync(
            $$"""
            VERSION=0 gantry deploy shop >&2
            {{curl}} --retry 30 --retry-all-errors --retry-delay 1 --fail -d first >&2
            trap 'touch released' EXIT
            for client in a b c d; do
              (n=0; until [ -e released ]; do n=$((n + 1)); {{curl}} -d $client$n; done >answer-$client) &
            done
            for version in 1 2 3 4 bad 6 7 8 9 10; do
              if VERSION=$version gantry deploy shop >&2; then code=0; else code=$?; fi
              echo $code:$(gantry exec -T shop_web printenv VERSION)
            done
            touch released
            wait
            """
        );
        var (answers, uploads) = (
            await RunAsync("cat answer-*"),
            await RunAsync("gantry exec -T shop_web cat /uploads/log")
        );

        Assert.Equal("0:1 0:2 0:3 0:4 4:4 0:6 0:7 0:8 0:9 0:10", string.Join(' ', codes));
        Assert.Equal(["done 200"], answers.Distinct());
        Assert.Equal(answers.Length + 1, uploads.Length);
        Assert.Distinct(uploads);

        async Task<string[]> RunAsync(string script) =>
            (await cluster.Server.RunScriptAsync($"cd {folder}\n{script}", Ct)).Trim().Split('\n');
    }
}
