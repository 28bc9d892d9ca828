using Gantry.Worker.Networking;

namespace Gantry.EngineTests.Networking;

public sealed class NftablesTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    // A difference would look like a change by someone else, and be repaired again and again.
    [Fact]
    public async Task The_command_lists_a_table_as_the_library_does()
    {
        var table = $"ip test_{Environment.ProcessId}";
        await Nftables.ChangeAsync($"table {table} {{\nchain unused {{\ntcp dport 9 drop\n}}\n}}", Ct);

        var byLibrary = await Nftables.ListAsync(table, descriptorLimit: int.MaxValue, Ct);
        var byCommand = await Nftables.ListAsync(table, descriptorLimit: 0, Ct);
        await Nftables.ChangeAsync($"delete table {table}", Ct);

        Assert.Contains("unused", byLibrary, StringComparison.Ordinal);
        Assert.Equal(byLibrary, byCommand);
    }
}
