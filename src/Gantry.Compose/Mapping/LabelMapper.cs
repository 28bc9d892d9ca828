using Gantry.Compose.Interpolation;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>Parses labels. Files may not set the labels by which Gantry finds its own containers.</summary>
internal static class LabelMapper
{
    private const string ReservedPrefix = "dev.gantry.";

    public static IReadOnlyDictionary<string, string> Read(YamlValue value)
    {
        var labels = value.ReadStringMap();
        CheckNotReserved(value, labels.Keys);
        return labels;
    }

    /// <summary>
    /// Reads label files like env files, except that their values can refer to earlier labels and not to the
    /// environment. source: compose-go WithServicesLabelsResolved
    /// </summary>
    public static void ReadFiles(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            if (item.ReadNonEmptyString() is not { } path)
                continue;
            if (service.Scope.Bundle.Find(path) is not { } file)
            {
                item.ReportMissingFile(
                    path,
                    $"Label file {ComposeProblemCollector.Quote(path)} not found.",
                    "Create the file, or correct the path."
                );
                continue;
            }

            var parsed = DotenvParser.Parse(file.Path, file.Content, service.FileLabels.GetValueOrDefault);
            item.Log.AddErrors(parsed.Problems);
            CheckNotReserved(item, parsed.Values.Keys);
            foreach (var (name, text) in parsed.Values)
                service.FileLabels[name] = text;
        }
    }

    private static void CheckNotReserved(YamlValue value, IEnumerable<string> names)
    {
        foreach (var label in names.Where(l => l.StartsWith(ReservedPrefix, StringComparison.Ordinal)))
            value.ReportError(
                "reserved_label",
                $"{value.Path} sets {ComposeProblemCollector.Quote(label)}, but labels starting with {ReservedPrefix} are reserved for Gantry.",
                "Use another name."
            );
    }
}
