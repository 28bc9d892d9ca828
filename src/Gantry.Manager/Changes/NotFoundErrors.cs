namespace Gantry.Manager.Changes;

/// <summary>Messages for objects that do not exist.</summary>
internal static class NotFoundErrors
{
    public static StackChangeOutcome CreateForStack(string name) =>
        new StackChangeOutcome.NotFound($"Stack '{name}' not found. ") { NextStep = NextSteps.ListStacks() };

    public static StackChangeOutcome CreateForService(string name) =>
        new StackChangeOutcome.NotFound($"Service '{name}' no longer exists. ") { NextStep = NextSteps.ListServices() };
}
