namespace Gantry.Web.Layout;

/// <summary>Outlines for an SVG of 24 by 24.</summary>
public static class Icons
{
    public const string Stacks = "M12 4l9 5-9 5-9-5zM3 14l9 5 9-5";
    public const string Activity = "M3 12h4l3-7 4 14 3-7h4";
    public const string Network = "M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0h18M12 3c-5 5-5 13 0 18 5-5 5-13 0-18";
    public const string Data = "M5 6c0-4 14-4 14 0v12c0 4-14 4-14 0zc0 4 14 4 14 0M5 12c0 4 14 4 14 0";
    public const string Nodes = "M4 4h16v7H4zM4 13h16v7H4zM8 7.5h0M8 16.5h0";
    public const string Alerts = "M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zM10 20.5h4";
    public const string Settings = "M4 7h16M4 12h16M4 17h16M9 5v4M15 10v4M8 15v4";
    public const string Search = "M4 10a6 6 0 1 0 12 0 6 6 0 1 0-12 0M14.5 14.5L20 20";
}
