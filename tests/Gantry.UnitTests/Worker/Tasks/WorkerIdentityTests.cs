using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class WorkerIdentityTests
{
    [Theory]
    [InlineData("192.0.2.2 10.0.2.15", "192.0.2.9 10.0.2.15", true)]
    [InlineData("192.0.2.2 10.0.2.15", "192.0.2.2 10.0.2.16", false)]
    [InlineData("10.0.0.2 2001:db8::1", "10.0.0.2 2001:db8::2", false)]
    public void A_machine_has_moved_if_it_lost_its_advertised_address_or_behind_NAT_all_others(
        string before,
        string now,
        bool hasMoved
    ) =>
        Assert.Equal(
            hasMoved,
            new WorkerIdentity(default, "two", "192.0.2.2").HasMoved("192.0.2.2", before.Split(' '), now.Split(' '))
        );
}
