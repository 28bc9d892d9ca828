using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Wire;

namespace Gantry.Benchmarks.Servers;

/// <summary>The part of <see cref="ManagerToWorkerMessage"/> that a simulated worker reads.</summary>
internal sealed record SimulatedMessage(SimulatedAssignments? Assignments)
{
    public static readonly JsonSerializerOptions Options = new(ModelJsonContext.Default.Options)
    {
        TypeInfoResolver = JsonTypeInfoResolver.Combine(ModelJsonContext.Default, new DefaultJsonTypeInfoResolver()),
    };
}
