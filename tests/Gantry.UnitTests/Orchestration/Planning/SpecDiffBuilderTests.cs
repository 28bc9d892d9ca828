using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Planning;

namespace Gantry.UnitTests.Orchestration.Planning;

public sealed class SpecDiffBuilderTests
{
    private const string Preamble =
        "mkdir -p /www/cgi-bin && chmod 755 /www/cgi-bin && chown nobody /www/cgi-bin && cd /www && ";

    [Fact]
    public void Two_long_commands_are_shown_from_shortly_before_their_first_difference()
    {
        var reason = Between(Shell(Preamble + "echo hello"), Shell(Preamble + "echo bonjour"));

        Assert.Equal("command: … && cd /www && echo hello → … && cd /www && echo bonjour", reason);
    }

    [Fact]
    public void Short_commands_are_shown_whole() =>
        Assert.Equal(
            "command: sh -c echo hello → sh -c echo bonjour",
            Between(Shell("echo hello"), Shell("echo bonjour"))
        );

    [Theory]
    [InlineData(1_000, 90_000, "stopGracePeriod: 1s → 1m30s")]
    [InlineData(0, 7_205_500, "stopGracePeriod: 0s → 2h5.5s")]
    public void Durations_are_written_as_in_compose_files(int oldMilliseconds, int nextMilliseconds, string reason)
    {
        var (old, next) = (TimeSpan.FromMilliseconds(oldMilliseconds), TimeSpan.FromMilliseconds(nextMilliseconds));

        Assert.Equal(reason, Between(Busybox with { StopGracePeriod = old }, Busybox with { StopGracePeriod = next }));
    }

    [Fact]
    public void A_user_and_group_value_is_not_formatted_as_a_duration() =>
        Assert.Equal("user: 10:10 → 11:11", Between(Busybox with { User = "10:10" }, Busybox with { User = "11:11" }));

    [Theory]
    [InlineData(1, 2, "replicas: 1 → 2")]
    [InlineData(2, 1, "replicas: 2 → 1")]
    public void A_default_is_shown_by_its_value(int old, int next, string reason) =>
        Assert.Equal(
            [reason],
            SpecDiffBuilder.Diff(
                new ServiceSpec("web", Busybox, Replicas: old),
                new ServiceSpec("web", Busybox, Replicas: next)
            )
        );

    [Fact]
    public void An_unset_limit_is_shown_as_default() =>
        Assert.Equal(
            "limits.memoryBytes: default → 1024",
            Between(Busybox, Busybox with { Limits = new ComputeResources(MemoryBytes: 1024) })
        );

    [Fact]
    public void Overrides_from_scale_and_update_are_marked()
    {
        var file = new ServiceSpec("web", Busybox, Replicas: 2);
        var overrides = new ServiceOverrides
        {
            Replicas = 3,
            Image = "busybox:2",
            EnvAdd = new Dictionary<string, string> { ["A"] = "1" },
        };
        var (scaled, plain) = (Service(file, overrides), Service(file, ServiceOverrides.None));

        Assert.Equal(
            [
                "environment: -A (override removed)",
                "image: busybox:2 (override) → busybox:1.36",
                "replicas: 3 (override) → 2",
            ],
            SpecDiffBuilder.Diff(scaled, plain)
        );
        Assert.Equal(
            ["environment: +A (override)", "image: busybox:1.36 → busybox:2 (override)", "replicas: 2 → 3 (override)"],
            SpecDiffBuilder.Diff(plain, scaled)
        );
    }

    [Theory]
    [InlineData(null)]
    [InlineData("sha256:00000000000000000000")]
    public void A_resolved_digest_is_described_in_readable_text(string? before) =>
        Assert.Equal(
            "image busybox:1.36 now resolves to sha256:0123456789ab… in its registry",
            Between(Busybox with { ImageDigest = before }, Busybox with { ImageDigest = "sha256:0123456789abcdef0123" })
        );

    [Fact]
    public void An_image_name_change_omits_the_digest_change() =>
        Assert.Equal(
            "image: busybox:1.36 → busybox:2",
            Between(Busybox with { ImageDigest = "sha256:0123456789abcdef0123" }, Busybox with { Image = "busybox:2" })
        );

    [Fact]
    public void Running_an_image_by_name_is_described_in_readable_text()
    {
        var (pinned, named) = (new ServiceSpec("web", Busybox), new ServiceSpec("web", Busybox) { ImageByName = true });

        Assert.Equal(
            ["image busybox:1.36: each node now runs its own local image with this name"],
            SpecDiffBuilder.Diff(pinned, named)
        );
        Assert.Equal(["image busybox:1.36: all nodes now run the same digest"], SpecDiffBuilder.Diff(named, pinned));
    }

    private static Service Service(ServiceSpec file, ServiceOverrides overrides) =>
        new(IdGenerator.CreateSeeded(1).CreateServiceId(), "shop", file, overrides, 1, default, default);

    private static ContainerSpec Busybox => new("busybox:1.36");

    private static ContainerSpec Shell(string script) => Busybox with { Command = ["sh", "-c", script] };

    private static string Between(ContainerSpec old, ContainerSpec next) =>
        string.Join("; ", SpecDiffBuilder.Diff(new ServiceSpec("web", old), new ServiceSpec("web", next)));
}
