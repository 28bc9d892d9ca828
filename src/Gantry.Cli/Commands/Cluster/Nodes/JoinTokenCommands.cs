using System.CommandLine;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node token …</c></summary>
internal static class JoinTokenCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("token", "Manage join tokens").With(CreateCreate(shared), CreateLs(shared), CreateRevoke(shared));

    private static Command CreateCreate(SharedArguments shared)
    {
        var command = new Command(
            "create",
            "Create a join token and print the command to run on the new machine; with -q print only the token"
        );
        var role = command.Declare(
            new Option<string?>("--role")
            {
                Description = "Role of the machines: worker (default) or manager",
                HelpName = "ROLE",
                CompletionSources = { "worker", "manager" },
            }
        );
        var ttl = command.AddText("--ttl", "DURATION", "Lifetime of the token, 1m to 365d (default 1h)");
        var uses = command.Declare(
            new Option<int>("--uses")
            {
                Description = "Number of machines that can join with this token",
                HelpName = "N",
                DefaultValueFactory = _ => 1,
            }
        );
        var replace = command.AddText(
            "--replace",
            "NODE",
            "Let the machine take the name, the labels and the place of a node that is down. The old machine is then shut out. A manager is demoted at once, and the token is for a manager"
        );
        var labels = command.Declare(LabelOption.Create());
        return command
            .With(shared.Common.Quiet, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new CreateJoinTokenRequest(
                    ParseRole(context.Get(role) ?? "worker"),
                    ParseSeconds(context.Get(ttl) ?? "1h"),
                    context.Get(uses)
                )
                {
                    Labels = LabelOption.Parse(context.GetAll(labels)),
                    Replaces = context.Get(replace),
                };
                if (
                    request is { Replaces: { } lost, Uses: 1 }
                    && await ManagerCommands.DemoteIfLostAsync(context, lost, ct)
                    && !context.IsGiven(role)
                )
                    request = request with { Role = NodeRole.Manager };
                var created = await ChangeEffects.SendAsync(context, NodeApi.CreateJoinToken.Bind(request), ct);
                if (request.Replaces is not null)
                    context.Printer.WriteWarning(
                        "Tasks wait for volumes that the new machine lacks, but not for folders that they mount by an absolute path. Restore those before it joins. Volumes that it has are used as they are, even if they come from an old image of the disk."
                    );
                if (context.IsDryRun)
                    context.Printer.WriteLine(
                        $"Would create a token for {created.Token.UsesLeft} {(created.Token.UsesLeft == 1 ? "machine" : "machines")}, valid until {created.Token.ExpiresAt:u}."
                    );
                else if (context.IsQuiet)
                    context.Printer.WriteLine(created.Text);
                else
                    Explain(context, created);
                return ExitCode.Ok;
            });
    }

    private static Command CreateLs(SharedArguments shared)
    {
        return SharedArguments
            .CreateListCommand("List join tokens")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(NodeApi.ListJoinTokens, JoinTokenTableDefinition.Create, ct)
            );
    }

    private static Command CreateRevoke(SharedArguments shared)
    {
        var tokens = new Argument<string[]>("TOKEN")
        {
            Description = "IDs of the join tokens, or unique prefixes of them",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "revoke",
            "Revoke join tokens. Machines that have already joined stay in the cluster"
        ).With(tokens, shared.Common.DryRun);
        command.Aliases.Add("rm");
        return command.WithAction(shared, (context, ct) =>
            PerObjectCommandRunner.ChangeEachAsync(
                context,
                NodeApi.RevokeJoinToken,
                context.Get(tokens),
                token => $"Would revoke {token}.",
                ct
            )
        );
    }

    private static void Explain(CommandContext context, NewJoinToken created)
    {
        context.Printer.WriteLine(
            $"To add a machine to the cluster, run this command on it as root within {AgeFormatter.FormatShort(created.Token.ExpiresAt - created.Token.CreatedAt)}:"
        );
        context.Printer.WriteLine();
        var command = created.Token.Role == NodeRole.Manager ? "server" : "worker";
        context.Printer.WriteLine($"  gantry {command} --join {created.Managers[0]} --token {created.Text}");
    }

    private static NodeRole ParseRole(string text) =>
        text switch
        {
            "worker" => NodeRole.Worker,
            "manager" => NodeRole.Manager,
            _ => throw CliException.CreateUsageError($"--role {text}: must be worker or manager."),
        };

    private static int ParseSeconds(string text) =>
        (int)Math.Min(int.MaxValue, TimeOptionParser.Parse("--ttl", text).TotalSeconds);
}
