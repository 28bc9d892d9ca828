using System.CommandLine;
using Gantry.Client;

namespace Gantry.Cli.Commands.Access.Audit;

/// <summary>The options that select events of the audit log. The server applies all of them.</summary>
internal sealed class AuditFilterOptions(SharedArguments shared)
{
    private readonly Option<string?> _since = new("--since")
    {
        Description = "Only events since this time, for example 2026-01-31T12:00:00Z, or 7d for a week ago",
        HelpName = "TIME",
    };
    private readonly Option<string?> _until = new("--until")
    {
        Description = "Only events before this time",
        HelpName = "TIME",
    };
    private readonly Option<string?> _user = new("--user")
    {
        Description = "Only what this user did",
        HelpName = "USER",
    };
    private readonly Option<string?> _address = new("--address")
    {
        Description = "Only requests from this IP address, or 'local' for the socket of a manager",
        HelpName = "IP",
    };
    private readonly Option<string?> _stack = shared.CreateStackFilter("Only events of this stack");
    private readonly Option<string?> _type = new("--type")
    {
        Description = "Only events whose type starts with this text, for example secret",
        HelpName = "TYPE",
    };
    private readonly Option<bool> _refused = new("--refused") { Description = "Only refused requests and logins" };

    public Command AddTo(Command command) => command.With(_since, _until, _user, _address, _stack, _type, _refused);

    public ApiRequest<T> Apply<T>(CommandContext context, ApiRequest<T> request, int? limit) =>
        request
            .WithQuery(
                "since",
                TimeOptionParser.ParsePointInTime(_since.Name, context.Get(_since), context.Time.GetUtcNow())
            )
            .WithQuery(
                "until",
                TimeOptionParser.ParsePointInTime(_until.Name, context.Get(_until), context.Time.GetUtcNow())
            )
            .WithQuery("user", context.Get(_user))
            .WithQuery("address", context.Get(_address))
            .WithQuery("stack", context.Get(_stack))
            .WithQuery("type", context.Get(_type))
            .WithQuery("refused", context.Get(_refused))
            .WithQuery("limit", limit);
}
