using System.Text;
using Gantry.Ingress.Forwarding;
using Gantry.UnitTests.Cli;

namespace Gantry.UnitTests.Ingress;

public sealed class RotatingLogFileTests
{
    [Fact]
    public async Task Two_proxies_rotate_one_log_whose_path_they_cannot_use()
    {
        using var temp = new TempFolder();
        var path = temp.Write("before/log", "");
        using var old = new RotatingLogFile(path, maxBytes: 3);
        using var next = new RotatingLogFile(path, maxBytes: 3);
        Directory.Move($"{temp.Path}/before", $"{temp.Path}/after");

        foreach (var line in Enumerable.Range(1, 5))
            await (line % 2 == 0 ? old : next).AppendAsync(Encoding.UTF8.GetBytes($"{line}\n"));

        var ct = TestContext.Current.CancellationToken;
        Assert.Equal("3\n4\n", await File.ReadAllTextAsync($"{temp.Path}/after/log.1", ct));
        Assert.Equal("5\n", await File.ReadAllTextAsync($"{temp.Path}/after/log", ct));
    }
}
