using System.Text.RegularExpressions;
using Gantry.Compose;
using Gantry.Compose.Interpolation;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Rules for the variables that a deploy took from a shell or a project's <c>.env</c>, which the next one may lack. Pure.</summary>
internal static class LocalVariableRules
{
    private const string FileName = ".env";
    private const int MaxNamesShown = 8;

    /// <summary>Returns the names that the client's <c>.env</c> has supplied, for <c>${NAME}</c> or as an <c>env_file</c>.</summary>
    public static HashSet<string> ListSupplied(Bundle bundle) =>
        [.. bundle.Variables.Keys.Except(bundle.OverridingVariables ?? []), .. ListInFile(bundle)];

    /// <summary>
    /// Finds the variables that would be empty or get their default, because a deploy comes from a checkout without the <c>.env</c>
    /// of the last one. A file that still supplies any of them was edited on purpose.
    /// </summary>
    public static SuspectedDanger? FindLoss(string stack, Bundle last, Bundle next)
    {
        // Git and the web UI send the file, so its absence is visible there.
        var supplied = last.EnvFile is null ? ListSupplied(last) : [];
        if (supplied.Count == 0 || supplied.Overlaps(ListSupplied(next)))
            return null;

        var text = string.Join('\n', next.ComposeFiles.Select(file => file.Content));
        var asEnvFile = text.Contains(FileName, StringComparison.Ordinal) ? ListInFile(last) : [];
        var lost = supplied
            .Except(next.Variables.Keys)
            .Except(next.StoredVariables?.Keys ?? [])
            .Where(name => asEnvFile.Contains(name) || Regex.IsMatch(text, $@"(?<!\$)\$\{{?{Regex.Escape(name)}\b"))
            .Order(StringComparer.Ordinal)
            .ToList();
        if (lost.Count == 0)
            return null;

        return new SuspectedDanger(
            Danger.LostVariables,
            stack,
            $"The last deploy had values for {FormatNames(lost)}, and this one has none. They were not stored in the cluster. "
                + "To store them, run 'gantry env import .env' in the folder that has that file."
        );
    }

    /// <summary>Finds the variables that had a value from a shell or an env file, and would now be blank.</summary>
    /// <param name="blank">Those that the new files use without a default, and that are empty or not set.</param>
    public static SuspectedDanger? FindBlank(string stack, Bundle last, IReadOnlyCollection<string> blank)
    {
        // Only 'env rm' and 'env set' take the value of a stored variable away.
        var values = BundleFileClassifier.ReadVariables(last).Values;
        var lost = blank
            .Where(name => values.GetValueOrDefault(name) is not (null or ""))
            .Except(last.StoredVariables?.Keys ?? [])
            .ToList();
        return lost.Count == 0
            ? null
            : new SuspectedDanger(
                Danger.LostVariables,
                stack,
                $"The last deploy had a value for {FormatNames(lost)}, and this one would leave it blank. Set it, or store it with 'gantry env set'."
            )
            {
                CopyId = string.Join(' ', lost),
            };
    }

    private static string FormatNames(List<string> names) =>
        string.Join(", ", names.Take(MaxNamesShown)) + (names.Count > MaxNamesShown ? ", …" : "");

    private static List<string> ListInFile(Bundle bundle) =>
        bundle.Files.FirstOrDefault(file => file.Path is FileName or $"./{FileName}") is { IsBase64: false } found
            ? [.. DotenvParser.Parse(found.Path, found.Content, _ => null).Values.Keys]
            : [];
}
