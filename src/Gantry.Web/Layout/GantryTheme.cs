using MudBlazor;

namespace Gantry.Web.Layout;

/// <summary>
/// All colours and sizes of the page: one accent, greys, and four colours that belong to state alone.
/// </summary>
public static class GantryTheme
{
    private static readonly string[] Sans = ["Inter", "system-ui", "-apple-system", "Segoe UI", "Roboto", "sans-serif"];

    public static MudTheme Theme { get; } =
        new()
        {
            PaletteLight = new PaletteLight
            {
                Primary = "#3461E6",
                Background = "#F7F8FA",
                Surface = "#FFFFFF",
                AppbarBackground = "#FFFFFF",
                AppbarText = "#1B1F27",
                DrawerBackground = "#FFFFFF",
                TextPrimary = "#1B1F27",
                TextSecondary = "#5A6372",
                LinesDefault = "#E3E6EB",
                TableLines = "#ECEEF2",
                TableHover = "#F2F5FF",
                Success = "#1A7F4B",
                Warning = "#9A5B00",
                Error = "#C4302B",
                Divider = "#E3E6EB",
            },
            PaletteDark = new PaletteDark
            {
                Primary = "#7C9DFF",
                PrimaryContrastText = "#101319",
                Background = "#101319",
                Surface = "#171B23",
                AppbarBackground = "#171B23",
                AppbarText = "#E7EAF0",
                DrawerBackground = "#171B23",
                TextPrimary = "#E7EAF0",
                TextSecondary = "#9AA4B5",
                LinesDefault = "#272D38",
                TableLines = "#222833",
                TableHover = "#1D2330",
                Success = "#4CC38A",
                Warning = "#E5A54B",
                Error = "#F2726C",
                ErrorContrastText = "#101319",
                Divider = "#272D38",
            },
            LayoutProperties = new LayoutProperties { DefaultBorderRadius = "8px" },
            Typography = new Typography
            {
                Default = new DefaultTypography
                {
                    FontFamily = Sans,
                    FontSize = "0.875rem",
                    LineHeight = "1.5",
                },
                H1 = new H1Typography
                {
                    FontFamily = Sans,
                    FontSize = "1.375rem",
                    FontWeight = "650",
                    LineHeight = "1.3",
                },
                H2 = new H2Typography
                {
                    FontFamily = Sans,
                    FontSize = "1rem",
                    FontWeight = "650",
                    LineHeight = "1.4",
                },
                Button = new ButtonTypography
                {
                    FontFamily = Sans,
                    FontSize = "0.875rem",
                    FontWeight = "600",
                    TextTransform = "none",
                },
            },
        };
}
