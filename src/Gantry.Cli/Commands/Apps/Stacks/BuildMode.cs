namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>When a command builds the images of services that have <c>build</c>.</summary>
internal enum BuildMode
{
    /// <summary>If their sources have changed, and the stack does not take them from a registry.</summary>
    IfChanged,
    Always,
    Never,
}
