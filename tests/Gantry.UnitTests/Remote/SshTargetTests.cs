using Gantry.Cli.Output;
using Gantry.Cli.Remote;

namespace Gantry.UnitTests.Remote;

public sealed class SshTargetTests
{
    [Theory]
    [InlineData("one", null, "one", null)]
    [InlineData("root@one", "root", "one", null)]
    [InlineData("root@one:2222", "root", "one", 2222)]
    [InlineData("a@b@192.0.2.7:22", "a@b", "192.0.2.7", 22)]
    [InlineData("2001:db8::7", null, "2001:db8::7", null)]
    [InlineData("root@[2001:db8::7]:2222", "root", "2001:db8::7", 2222)]
    public void A_target_has_a_host_and_an_optional_user_and_port(string text, string? user, string host, int? port) =>
        Assert.Equal(new SshTarget(user, host, port), SshTarget.Parse(text));

    [Theory]
    [InlineData("")]
    [InlineData("@one")]
    [InlineData("one:")]
    [InlineData("one:0")]
    [InlineData("one:65536")]
    [InlineData("one:ssh")]
    [InlineData("-oProxyCommand=id")]
    [InlineData("-l@one")]
    [InlineData("root@-one")]
    [InlineData("one two")]
    public void A_target_that_ssh_would_misinterpret_is_refused(string text) =>
        Assert.Equal(ExitCode.Usage, Assert.Throws<CliException>(() => SshTarget.Parse(text)).ExitCode);
}
