using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>Reads compose files. Pure: it uses only the bundle, and no other file, variable or clock.</summary>
public static class ComposeReader
{
    /// <param name="stackName">Null uses <c>name:</c> of the file, else the name of the project folder.</param>
    /// <param name="yamlCache">Cache of the bundle's parsed files.</param>
    public static ComposeReadResult Read(string? stackName, Bundle bundle, ParsedYamlCache? yamlCache = null)
    {
        var collector = new ComposeProblemCollector();
        var stack = new ComposeReadPipeline(bundle, collector, yamlCache).Run(stackName);
        var problems = collector.ToSortedList([.. bundle.ComposeFiles.Select(f => f.Path)]);
        return stack is null || collector.HasErrors
            ? new ComposeReadResult.ValidationFailure(problems)
            : new ComposeReadResult.ValidStack(stack, problems)
            {
                BlankVariables = collector.BlankVariables,
                EnvFiles = collector.EnvFiles,
            };
    }

    /// <summary>Reads only the names, which works also if a variable is missing or a key is wrong.</summary>
    /// <returns>Null if a file is not valid YAML.</returns>
    public static ComposeOutline? ReadOutline(string? stackName, Bundle bundle) =>
        new ComposeReadPipeline(bundle, new ComposeProblemCollector(), yamlCache: null).RunToOutline(stackName);
}

/// <summary>The name of a stack and those of its services, without the ones of included files.</summary>
/// <param name="Secrets">The keys of the secrets that are named after the stack.</param>
public sealed record ComposeOutline(string Name, IReadOnlyList<string> Services, IReadOnlyList<string> Secrets);
