using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Compose;

namespace Gantry.Cli.Commands.Apps.Services.Flags;

/// <summary>The options of one command for a list of <see cref="ServiceFlag"/>s.</summary>
internal sealed class ServiceFlagSet(IEnumerable<ServiceFlag> flags)
{
    private readonly List<(ServiceFlag Flag, Option Option)> _options = [.. flags.Select(f => (f, CreateOption(f)))];

    public Option[] Options => [.. _options.Select(o => o.Option)];

    /// <returns>The name of the first option that was given; null if none was.</returns>
    public string? FindGiven(CommandContext context) => _options.Find(o => context.IsGiven(o.Option)).Flag?.Name;

    /// <summary>Applies the options that were given, in the order of the list.</summary>
    /// <exception cref="CliException">A value is invalid.</exception>
    public void Apply(CommandContext context, SingleServiceFile file)
    {
        foreach (var (flag, option) in _options.Where(o => context.IsGiven(o.Option)))
        {
            foreach (var value in GetValues(context, option))
            {
                try
                {
                    flag.Apply(file, value);
                }
                catch (FormatException ex)
                {
                    throw CliException.CreateUsageError($"{flag.Name} {value}: {ex.Message}");
                }
            }
        }
    }

    private static IReadOnlyList<string> GetValues(CommandContext context, Option option) =>
        option is Option<bool> toggle
            ? [context.Get(toggle) ? "true" : "false"]
            : context.GetAll((Option<string[]>)option);

    private static Option CreateOption(ServiceFlag flag)
    {
        string[] aliases = flag.Alias is null ? [] : [flag.Alias];
        Option option = flag.HelpName is null
            ? new Option<bool>(flag.Name, aliases)
            : new Option<string[]>(flag.Name, aliases) { HelpName = flag.HelpName };
        option.Description = flag.Description;
        return option;
    }
}
