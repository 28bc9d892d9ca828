using Gantry.Cli.Remote;
using Gantry.Model.Ids;

namespace Gantry.UnitTests.Remote;

public sealed class RemoteScriptTests
{
    public static TheoryData<string> Names =>
        [
            .. (
                (RemoteScript[])
                    [
                        RemoteScript.Inspect,
                        RemoteScript.InstallDocker,
                        RemoteScript.PutBinary,
                        RemoteScript.StartWithSystemd,
                        RemoteScript.StartWithoutSystemd,
                        RemoteScript.AwaitJoin,
                    ]
            ).Select(s => s.Name),
        ];

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_script_is_embedded_and_stops_at_the_first_failure(string name) =>
        Assert.Contains("\nset -eu\n", RemoteScript.ReadResource(name), StringComparison.Ordinal);

    [Fact]
    public void The_embedded_unit_file_matches_the_packaged_one() =>
        Assert.Equal(
            File.ReadAllText(
                Path.Combine(Architecture.SourceTreeTests.Root(), "packaging", "systemd", "gantry-worker.service")
            ),
            RemoteScript.ReadResource("gantry-worker.service")
        );

    [Fact]
    public void Arguments_are_quoted_and_sudo_is_used_only_where_root_is_needed()
    {
        Assert.EndsWith(
            @" gantry 'it'\''s; $(id)' ''",
            RemoteScript.AwaitJoin.BuildCommandLine(["it's; $(id)", ""], throughSudo: false),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "sudo -n sh -c '",
            RemoteScript.AwaitJoin.BuildCommandLine([], throughSudo: true),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "sh -c '",
            RemoteScript.Inspect.BuildCommandLine([], throughSudo: true),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Script_results_are_parsed_despite_other_shell_output()
    {
        const string message =
            "Welcome!\nos=Linux\narch=x86_64\nsystem=Debian GNU/Linux 12 (bookworm)\nroot=sudo\ninstaller=apt-get\ntools=yes\nengine=\nnode=nnnnnnnnnnnnnnnn\n";

        Assert.Equivalent(
            new RemoteMachine(
                "Linux",
                "x86_64",
                "Debian GNU/Linux 12 (bookworm)",
                "sudo",
                "apt-get",
                HasSystemd: false,
                HasTools: true,
                "",
                "",
                HasServer: false,
                NodeId.Parse("nnnnnnnnnnnnnnnn")
            ),
            RemoteMachine.Parse(message),
            strict: true
        );
    }
}
