using System.Diagnostics;
using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks whether a port is free or used by Gantry. Pure.</summary>
internal static class PortCheck
{
    public static DoctorCheck Evaluate(PortProbeResult port)
    {
        var name = $"port {port.Port}";
        if (port.Holder is not { } holder)
            return DoctorCheck.Pass(name, $"free, needed for {port.What}");
        if (holder.IsGantry)
            return DoctorCheck.Pass(name, $"{port.What}: {holder.Text}");
        var found = $"{Capitalize(holder.Text)} uses the port needed for {port.What}";
        var fix = holder.Process is null
            ? $"Run sudo gantry doctor to see which process uses the port. Stop that process, or {port.OtherChoice}."
            : $"Stop that process, or {port.OtherChoice}.";
        return port.Need switch
        {
            PortRequirementLevel.Now => DoctorCheck.Fail(name, $"{found}.", fix),
            PortRequirementLevel.AsServer => DoctorCheck.Warn(name, $"{found} if this machine becomes a server.", fix),
            PortRequirementLevel.Perhaps => DoctorCheck.Warn(name, $"{found}.", fix),
            _ => throw new UnreachableException(),
        };
    }

    private static string Capitalize(string text) => char.ToUpperInvariant(text[0]) + text[1..];
}
