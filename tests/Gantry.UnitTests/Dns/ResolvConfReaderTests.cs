using System.Net;
using Gantry.Worker.Dns;

namespace Gantry.UnitTests.Dns;

public sealed class ResolvConfReaderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-resolv");

    private string Conf => Path.Combine(_folder.FullName, "resolv.conf");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Reads_the_first_three_servers()
    {
        var servers = ResolvConfReader.Parse(
            "# made by hand\nsearch corp.example\nnameserver 127.0.0.53\nnameserver\t2001:db8::1\r\n"
                + "nameserver nonsense\noptions ndots:2\nnameserver 192.0.2.1\nnameserver 192.0.2.2\n"
        );

        Assert.Equal(["127.0.0.53:53", "[2001:db8::1]:53", "192.0.2.1:53"], servers.Select(s => s.ToString()));
    }

    [Fact]
    public void A_changed_file_is_read_again_and_an_empty_or_missing_one_keeps_the_last_servers()
    {
        var conf = new ResolvConfReader(Conf);
        Assert.Empty(conf.GetServers());

        File.WriteAllText(Conf, "nameserver 192.0.2.1\n");
        Assert.Equal([Server("192.0.2.1")], conf.GetServers());

        File.WriteAllText(Conf, "nameserver 192.0.2.1\nnameserver 192.0.2.2\n");
        Assert.Equal([Server("192.0.2.1"), Server("192.0.2.2")], conf.GetServers());

        File.WriteAllText(Conf, "# no lease\n");
        Assert.Equal(2, conf.GetServers().Count);

        File.Delete(Conf);
        Assert.Equal(2, conf.GetServers().Count);
    }

    [Fact]
    public void A_symlink_is_followed_to_its_current_target()
    {
        File.WriteAllText(Path.Combine(_folder.FullName, "a"), "nameserver 192.0.2.1\n");
        File.WriteAllText(Path.Combine(_folder.FullName, "b"), "nameserver 192.0.2.2 # b\n");
        File.CreateSymbolicLink(Conf, "a");
        var conf = new ResolvConfReader(Conf);
        Assert.Equal([Server("192.0.2.1")], conf.GetServers());

        File.Delete(Conf);
        File.CreateSymbolicLink(Conf, "b");

        Assert.Equal([Server("192.0.2.2")], conf.GetServers());
    }

    private static IPEndPoint Server(string address) => new(IPAddress.Parse(address), 53);
}
