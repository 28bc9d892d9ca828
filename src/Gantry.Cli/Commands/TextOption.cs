using System.CommandLine;

namespace Gantry.Cli.Commands;

/// <summary>Creates options that take one optional text value.</summary>
internal static class TextOption
{
    public static Option<string?> Create(string name, string description, string helpName) =>
        new(name) { Description = description, HelpName = helpName };
}
