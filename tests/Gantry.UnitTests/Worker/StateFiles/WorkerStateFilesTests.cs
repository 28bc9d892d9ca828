using System.Net;
using System.Text.Json;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Networking;
using Gantry.Worker.StateFiles;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Worker.StateFiles;

public sealed class WorkerStateFilesTests : IDisposable
{
    private static readonly ServiceDiscoveryState Known = new(
        [
            new AssignedNetwork(
                new NetworkSpec("shop_front") { Internal = true },
                "shop",
                "10.128.0.0/25",
                [new ServiceNetworkEndpoints("shop", "web", ["www"], [new ReplicaAddress("1", "10.128.0.2")])]
            ),
        ],
        [new AssignedPortRoute("shop", "web", 8080, "tcp", HostIp: null, [new PortRouteBackend("10.128.0.2", 80)])],
        [
            new DnsClientContainer(
                [IPAddress.Parse("10.128.0.2"), IPAddress.Parse("10.128.1.2")],
                ["shop_front", "shop_back"]
            )
            {
                Servers = [IPEndPoint.Parse("9.9.9.9:53"), IPEndPoint.Parse("[2001:db8::7]:53")],
            },
        ]
    );

    private readonly string _folder = Directory.CreateTempSubdirectory("gantry-memory-").FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string RoutesFile => Path.Combine(_folder, "routes.json");

    [Fact]
    public async Task Worker_state_survives_a_restart()
    {
        await RememberAsync(stateFiles =>
        {
            stateFiles.Save(Known);
            stateFiles.Save([
                new PulledImage("sha256:1", ["app:1"], new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero)),
            ]);
        });

        using var stateFiles = Open();
        var again = stateFiles.LoadRoutes();

        Assert.Equal(Format(Known), Format(again));
        Assert.Equal(
            ["9.9.9.9:53", "[2001:db8::7]:53"],
            Assert.Single(again?.Clients ?? []).Servers.Select(s => $"{s}")
        );
        Assert.Equal(
            ("sha256:1", "app:1"),
            (Assert.Single(stateFiles.LoadImages()).Id, Assert.Single(stateFiles.LoadImages()[0].References))
        );
    }

    [Fact]
    public async Task The_state_file_is_private_to_its_owner_and_leaves_no_temporary_files()
    {
        await RememberAsync(stateFiles => stateFiles.Save(Known));

        Assert.Equal([RoutesFile], Directory.GetFiles(_folder));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(RoutesFile));
    }

    [Fact]
    public void A_missing_file_yields_no_state()
    {
        using var stateFiles = Open();

        Assert.Null(stateFiles.LoadRoutes());
        Assert.Empty(stateFiles.LoadImages());
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"networks":null,"routes":[],"askers":[]}""")]
    [InlineData("""{"networks":[],"routes":[],"askers":[{"addresses":["nowhere"],"networks":[]}]}""")]
    [InlineData(
        """{"networks":[{"spec":{"name":"n"},"stack":null,"subnet":"ten","services":[]}],"routes":[],"askers":[]}"""
    )]
    public async Task A_damaged_file_is_ignored_and_rewritten(string text)
    {
        await File.WriteAllTextAsync(RoutesFile, text, Ct);
        using (var damaged = Open())
            Assert.Null(damaged.LoadRoutes());

        await RememberAsync(stateFiles => stateFiles.Save(Known));

        using var stateFiles = Open();
        Assert.NotNull(stateFiles.LoadRoutes());
    }

    [Fact]
    public async Task A_file_that_was_cut_off_at_any_byte_is_ignored()
    {
        await RememberAsync(stateFiles => stateFiles.Save(Known));
        var bytes = await File.ReadAllBytesAsync(RoutesFile, Ct);

        for (var length = 0; length < bytes.Length; length += 7)
        {
            await File.WriteAllBytesAsync(RoutesFile, bytes[..length], Ct);
            using var stateFiles = Open();
            Assert.Null(stateFiles.LoadRoutes());
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private WorkerStateFiles Open() =>
        new(_folder, machineFolder: null, TimeProvider.System, NullLogger<WorkerStateFiles>.Instance);

    // Stopping flushes the pending writes.
    private async Task RememberAsync(Action<WorkerStateFiles> remember)
    {
        using var stateFiles = Open();
        await stateFiles.StartAsync(Ct);
        remember(stateFiles);
        await stateFiles.StopAsync(Ct);
    }

    private static string Format(ServiceDiscoveryState? state) =>
        state is null
            ? "nothing"
            : JsonSerializer.Serialize(
                StoredServiceDiscoveryState.From(state),
                WorkerStateJsonContext.Default.StoredServiceDiscoveryState
            );
}
