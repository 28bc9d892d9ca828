using Gantry.Model.Stacks;

namespace Gantry.UnitTests.Compose;

/// <param name="Oracles">The expected output of each tool that accepted the file.</param>
internal sealed record CorpusFile(string Path, Bundle Bundle, IReadOnlyDictionary<string, string> Oracles);
