using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Network;

[Trait(Tier.Name, Tier.Smoke)]
public sealed class FirstLookupTests(SharedServer shared) : IClassFixture<SharedServer>
{
    /// <summary>Like nginx, each replica resolves names once at startup and exits if one is unknown.</summary>
    private const string Compose = """
        services:
          web: {image: "busybox:1.36", command: sleep infinity, stop_signal: SIGKILL, networks: [front]}
          db: {image: "busybox:1.36", command: sleep infinity, stop_signal: SIGKILL, networks: [back]}
          proxy:
            image: busybox:1.36
            command: [sh, -c, "nslookup -type=a web & w=$$!; nslookup -type=a db && wait $$w && exec sleep infinity"]
            stop_signal: SIGKILL
            restart: "no"
            networks: [front, back]
            depends_on: [web, db]
            deploy: {replicas: 4}
        networks: {front: {}, back: {}}
        """;

    [Fact]
    public Task A_container_on_two_networks_resolves_names_on_both_from_startup() =>
        shared.Process.DeployAndWaitAsync(
            RandomStack.CreateName("first"),
            Compose,
            TestContext.Current.CancellationToken
        );
}
