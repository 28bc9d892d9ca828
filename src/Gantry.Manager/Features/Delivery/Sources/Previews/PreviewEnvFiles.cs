using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Delivery.Sources.Previews;

/// <summary>A tracked env file may have the values of production, so an operator must accept it for the previews. Pure.</summary>
internal static class PreviewEnvFiles
{
    /// <param name="files">As a preview reads them.</param>
    /// <returns>One sentence for each file that is not accepted.</returns>
    public static IEnumerable<string> FindProblems(GitSource parent, CommitFiles files) =>
        from path in files.ListEnvFiles()
        let name = Danger.FormatName(Danger.EnvFile, path, data: "")
        where parent.AcceptedEnvFiles?.Contains(name) is false
        select $"The env file {path} may have values of production. Replace all of them with 'gantry env set -p {parent.Stack} --previews', or let an operator accept the file: gantry source update {parent.Stack} --accept {name}";

    /// <param name="dangers">All that a request accepts.</param>
    public static List<string> Select(IEnumerable<string> dangers) =>
        [.. dangers.Where(name => name.StartsWith($"{Danger.EnvFile}:", StringComparison.Ordinal))];
}
