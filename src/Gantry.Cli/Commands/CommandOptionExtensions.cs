using System.CommandLine;

namespace Gantry.Cli.Commands;

/// <summary>Each method adds an option or an argument to a command, and returns it. The help lists them in that order.</summary>
internal static class CommandOptionExtensions
{
    public static Option<bool> AddFlag(
        this Command command,
        string name,
        string description,
        params string[] aliases
    ) => command.Declare(new Option<bool>(name, aliases) { Description = description });

    public static Option<string?> AddText(
        this Command command,
        string name,
        string valueName,
        string description,
        params string[] aliases
    ) => command.Declare(new Option<string?>(name, aliases) { Description = description, HelpName = valueName });

    /// <summary>Adds an option that can be repeated.</summary>
    public static Option<string[]> AddTexts(
        this Command command,
        string name,
        string valueName,
        string description,
        params string[] aliases
    ) => command.Declare(new Option<string[]>(name, aliases) { Description = description, HelpName = valueName });

    public static Option<int?> AddNumber(
        this Command command,
        string name,
        string valueName,
        string description,
        params string[] aliases
    ) => command.Declare(new Option<int?>(name, aliases) { Description = description, HelpName = valueName });

    public static Argument<string> AddArgument(this Command command, string name, string description) =>
        command.Declare(new Argument<string>(name) { Description = description });

    /// <summary>Adds any other option or argument.</summary>
    public static T Declare<T>(this Command command, T symbol)
        where T : Symbol
    {
        command.With(symbol);
        return symbol;
    }
}
