using Gantry.Compose;

namespace Gantry.Cli.Commands.Apps.Services.Flags;

/// <summary>One option of <c>docker service create</c> or <c>update</c>, and what it changes in the compose file.</summary>
/// <param name="HelpName">The placeholder for its value; null for a switch, whose value is <c>true</c> or <c>false</c>.</param>
/// <param name="Apply">
/// Called for each value. Throws <see cref="FormatException"/> with the reason if it cannot use the value.
/// </param>
internal sealed record ServiceFlag(
    string Name,
    string? HelpName,
    string Description,
    Action<SingleServiceFile, string> Apply
)
{
    public string? Alias { get; init; }
}
