namespace Gantry.Doctor;

/// <summary>Finds the time service that sets this machine's clock.</summary>
internal static class TimeServiceProbe
{
    // Process names as in the kernel: at most 15 characters.
    private static readonly Dictionary<string, string> Services = new()
    {
        ["chronyd"] = "chronyd",
        ["systemd-timesyn"] = "systemd-timesyncd",
        ["ntpd"] = "ntpd",
        ["openntpd"] = "openntpd",
        ["phc2sys"] = "phc2sys",
    };

    /// <returns>Null if no known service runs.</returns>
    public static string? Find() =>
        Directory
            .EnumerateDirectories("/proc")
            .Where(d => char.IsAsciiDigit(Path.GetFileName(d)[0]))
            .Select(ReadProcessName)
            .Select(n => Services.GetValueOrDefault(n))
            .FirstOrDefault(s => s is not null);

    private static string ReadProcessName(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "comm")).Trim();
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
