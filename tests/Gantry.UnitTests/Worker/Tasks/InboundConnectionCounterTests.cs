using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class InboundConnectionCounterTests
{
    private const string Heading =
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";
    private const string Listening =
        "   0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1 1 0 100 0 0 10 0";

    [Theory]
    [InlineData("   1: 0200A8C0:1F90 0100A8C0:D431 01 00000000:00000000", 1)] // a client of the port
    [InlineData("   1: 0200A8C0:1F90 0100A8C0:D431 03 00000000:00000000", 1)] // a client that is connecting
    [InlineData("   1: 0200A8C0:1F90 0100A8C0:D431 04 00000400:00000000", 1)] // closed, but not all of the answer has arrived
    [InlineData("   1: 0200A8C0:1F90 0100A8C0:D431 08 00000000:00000000", 1)] // half-closed, awaits the response
    [InlineData("   1: 0200A8C0:1F90 0100A8C0:D431 05 00000000:00000000", 0)] // has its answer, but has not closed
    [InlineData("   1: 0200A8C0:1F90 0100A8C0:D431 06 00000000:00000000", 0)] // closed already
    [InlineData("   1: 0200A8C0:D431 0100A8C0:1F90 01 00000000:00000000", 0)] // its own call to another service
    [InlineData("   1: 0100007F:1F90 0100007F:D431 01 00000000:00000000", 0)] // its own health check
    [InlineData(
        "   1: 0000000000000000FFFF00000200A8C0:1F90 0000000000000000FFFF00000100A8C0:D431 01 00000000:00000000",
        1
    )]
    [InlineData(
        "   1: 00000000000000000000000001000000:1F90 00000000000000000000000001000000:D431 01 00000000:00000000",
        0
    )]
    public void Only_connections_that_others_opened_to_a_listening_port_count(string line, int expected) =>
        Assert.Equal(expected, InboundConnectionCounter.CountInTable([Heading, Listening, line]));

    [Fact]
    public void An_exited_process_has_no_connections() => Assert.Equal(0, InboundConnectionCounter.Count(int.MaxValue));
}
