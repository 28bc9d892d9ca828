using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Nodes;

/// <summary><c>gantry node token …</c></summary>
internal static class JoinTokenCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("token", "Manage join tokens").With(CreateCreate(parts), CreateLs(parts), CreateRevoke(parts));

    private static Command CreateCreate(SharedArguments parts)
    {
        var role = new Option<string?>("--role") { Description = "Role of the machines. Only worker is supported", HelpName = "ROLE", CompletionSources = { "worker" } };
        var ttl = new Option<string?>("--ttl") { Description = "Lifetime of the token, 1m to 365d (default 1h)", HelpName = "DURATION" };
        var uses = new Option<int>("--uses") { Description = "Number of machines that can join with this token", HelpName = "N", DefaultValueFactory = _ => 1 };
        return new Command("create", "Create a join token and print the command to run on the new machine; with -q print only the token")
            .With(role, ttl, uses, parts.Common.Quiet, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var request = new CreateJoinTokenRequest(ParseRole(session.Get(role) ?? "worker"), ParseSeconds(session.Get(ttl) ?? "1h"), session.Get(uses));
                var made = await session.Api.CallAsync(
                    ApiRequest.Post(session.BuildChangePath("join-tokens"), request, ApiJsonContext.Default.CreateJoinTokenRequest), ApiJsonContext.Default.NewJoinToken, ct);
                if (session.IsDryRun)
                    session.Printer.WriteLine($"Would create a token for {made.Token.UsesLeft} {(made.Token.UsesLeft == 1 ? "machine" : "machines")}, valid until {made.Token.ExpiresAt:u}.");
                else if (session.IsQuiet)
                    session.Printer.WriteLine(made.Text);
                else
                    Explain(session, made);
                return ExitCode.Ok;
            });
    }

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.CreateListCommand("List join tokens").WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Build("join-tokens"),
            static () => new ListCommandDefinition<JoinTokenItem>(JoinTokenTableDefinition.Create(), ApiJsonContext.Default.ListResponseJoinTokenItem, ApiJsonContext.Default.WatchEventJoinTokenItem),
            ct));
    }

    private static Command CreateRevoke(SharedArguments parts)
    {
        var tokens = new Argument<string[]>("TOKEN") { Description = "IDs of the join tokens, or unique prefixes of them", Arity = ArgumentArity.OneOrMore };
        var command = new Command("revoke", "Revoke join tokens. Machines that have already joined stay in the cluster").With(tokens, parts.Common.DryRun);
        command.Aliases.Add("rm");
        return command.WithAction(parts, (session, ct) => PerObjectCommandRunner.DeleteAsync(session, "join-tokens", session.Get(tokens), token => $"Would revoke {token}.", ct));
    }

    private static void Explain(CommandContext session, NewJoinToken made)
    {
        session.Printer.WriteLine($"To add a machine to the cluster, run this command on it as root within {AgeFormatter.FormatShort(made.Token.ExpiresAt - made.Token.CreatedAt)}:");
        session.Printer.WriteLine();
        session.Printer.WriteLine($"  gantry worker --join {made.Managers[0]} --token {made.Text}");
    }

    private static NodeRole ParseRole(string text) => text switch
    {
        "worker" => NodeRole.Worker,
        "manager" => NodeRole.Manager,
        _ => throw CliException.CreateUsageError($"--role {text}: must be worker."),
    };

    private static int ParseSeconds(string text) => (int)Math.Min(int.MaxValue, TimeOptionParser.Parse("--ttl", text).TotalSeconds);
}
