namespace Gantry.Web.Client;

/// <summary>Formats times in the user's time zone.</summary>
public static class LocalTimeFormatter
{
    extension(TimeProvider time)
    {
        public DateTimeOffset ToLocal(DateTimeOffset timestamp) =>
            TimeZoneInfo.ConvertTime(timestamp, time.LocalTimeZone);
    }
}
