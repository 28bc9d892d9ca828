using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Model.Sources;

namespace Gantry.UnitTests.Remote;

public sealed class SshSettingsTests
{
    private static readonly SshTarget Machine = new("root", "one", 2222);

    [Theory]
    [InlineData("StrictHostKeyChecking=no")]
    [InlineData("stricthostkeychecking off")]
    [InlineData("StrictHostKeyChecking=accept-new")]
    [InlineData("Compression")]
    public void No_option_accepts_an_unverified_host_key(string option) =>
        Assert.Equal(
            ExitCode.Usage,
            Assert.Throws<CliException>(() => new SshSettings(null, [option], CanAsk: true).Validate()).ExitCode
        );

    [Fact]
    public void Without_a_terminal_ssh_does_not_prompt_and_uses_the_known_hosts_of_the_user()
    {
        var arguments = string.Join(
            ' ',
            new SshSettings("key", ["ProxyJump=gate"], CanAsk: false).BuildArguments(Machine)
        );

        Assert.Contains("BatchMode=yes", arguments, StringComparison.Ordinal);
        Assert.DoesNotContain("KnownHosts", arguments, StringComparison.Ordinal);
        Assert.DoesNotContain("StrictHostKeyChecking", arguments, StringComparison.Ordinal);
        Assert.EndsWith(
            " -i key -o IdentitiesOnly=yes -o ProxyJump=gate -p 2222 -- root@one",
            arguments,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Only_the_specified_host_key_is_accepted()
    {
        var arguments = string.Join(
            ' ',
            new SshSettings(
                null,
                ["UserKnownHostsFile=other"],
                CanAsk: true,
                KnownHosts: "/t/known_hosts"
            ).BuildArguments(Machine)
        );

        // If an option is given twice, ssh uses the first value.
        Assert.True(
            arguments.IndexOf("UserKnownHostsFile=/t/known_hosts", StringComparison.Ordinal) is > 0 and var ours
                && ours < arguments.IndexOf("UserKnownHostsFile=other", StringComparison.Ordinal),
            arguments
        );
        Assert.Contains(
            "-o GlobalKnownHostsFile=/dev/null -o HostKeyAlias=gantry-node-add -o StrictHostKeyChecking=yes",
            arguments,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_fingerprint_matches_the_ssh_keygen_format() =>
        Assert.Equal(
            "SHA256:qrRw7A2GSw/VSMLtATiigxr/M1pJPm3S9wVpDTElHKg",
            SshHostKey.ComputeFingerprint(
                "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGUlmOFhRf6tSVqBMMEGTJr/uM+EnpYFcBtR4VxmIzWE"
            )
        );
}
