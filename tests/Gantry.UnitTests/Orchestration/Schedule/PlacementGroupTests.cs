using Gantry.Orchestration.Schedule;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Orchestration.Schedule;

public sealed class PlacementGroupTests
{
    private const string Shop = """
        services:
          app: {image: a, volumes: ['socket:/s']}
          db: {image: a, volumes: ['socket:/s', 'data:/d']}
          exporter: {image: a, network_mode: 'service:app'}
          other: {image: a, volumes: ['data:/d']}
          job: {image: a, restart: 'no', volumes: ['socket:/s']}
          apart: {image: a, volumes: ['socket:/s'], x-gantry: {anti_affinity: [db]}}
        volumes:
          data: {}
          socket: {driver_opts: {type: tmpfs, device: tmpfs}}
        """;

    [Theory]
    [InlineData("app", "db app exporter")]
    [InlineData("exporter", "db app exporter")]
    [InlineData("other", "")]
    [InlineData("job", "")]
    [InlineData("apart", "")]
    public void Services_that_share_a_tmpfs_volume_or_a_network_follow_the_one_with_data(
        string service,
        string expected
    )
    {
        var stack = ComposeText.Read(Shop).AssertAccepted();

        var group = PlacementGroup.Find(stack.Services.Single(spec => spec.Name == service), stack.Services, name =>
            stack.Volumes.Any(volume => volume.Name == name && !volume.IsPersistent)
        );

        Assert.Equal(expected, string.Join(' ', group?.Members.Select(member => member.Name) ?? []));
    }
}
