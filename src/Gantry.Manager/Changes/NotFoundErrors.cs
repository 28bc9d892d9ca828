namespace Gantry.Manager.Changes;

/// <summary>Messages for objects that do not exist.</summary>
internal static class NotFoundErrors
{
    public static StackChangeOutcome CreateForStack(string name) =>
        new StackChangeOutcome.NotFound($"Stack '{name}' not found. List stacks with 'gantry stack ls'.");

    public static StackChangeOutcome CreateForService(string name) =>
        new StackChangeOutcome.NotFound($"Service '{name}' no longer exists. List services with 'gantry service ls'.");
}
