DO $schema$
DECLARE home text := coalesce(
  (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('eventlog_outbox')),
  quote_ident(current_schema()));
BEGIN
IF home IS NULL OR translate(home, $list$$'%\:$list$, '') <> home THEN
  RAISE 'an outbox needs a schema whose name contains none of %, but the search_path is %',
    $list$$'%\:$list$, current_setting('search_path');
END IF;
EXECUTE replace(replace($sql$DO $outbox$
DECLARE old name;
BEGIN
LOCK TABLE <schema>.eventlog_outbox IN ACCESS EXCLUSIVE MODE;
IF NOT (SELECT is_quick::bool FROM (
SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = '<schema>.eventlog_outbox'::regclass AND
               pg_get_expr(indexprs, indrelid) = 'COALESCE(commit_number, id)')::text AS is_quick,
       EXISTS (SELECT FROM pg_trigger WHERE tgrelid = '<schema>.eventlog_outbox'::regclass AND
               tgname = 'number_at_commit' AND tgenabled IN ('O', 'A'))::text) AS it) THEN
IF to_regtype('<schema>.eventlog_outbox_topic') IS NULL THEN
  CREATE DOMAIN <schema>.eventlog_outbox_topic AS text
    CHECK (VALUE ~ '^[a-zA-Z0-9._-]+$' AND length(VALUE) <= 249 AND VALUE !~ '^(__|\.\.?$)');
  CREATE DOMAIN <schema>.eventlog_outbox_headers AS jsonb CHECK (jsonb_typeof(VALUE) = 'object');
  CREATE DOMAIN <schema>.eventlog_outbox_moment AS timestamptz CHECK (VALUE BETWEEN '1970-01-01Z' AND '9999-12-31Z');
END IF;
FOR old IN
  SELECT conname FROM pg_constraint, pg_get_constraintdef(oid) AS says
  WHERE conrelid = '<schema>.eventlog_outbox'::regclass AND (says = 'UNIQUE (commit_number, id)' OR
    says = 'CHECK ((jsonb_typeof(headers) = ''object''::text))' OR
    says LIKE 'CHECK (((topic ~ ''^[a-zA-Z0-9._-]+$''%' OR
    says ~ '^CHECK \(\(\("timestamp" >= .*(1969|1970).* <= .*9999')
LOOP
  EXECUTE format('ALTER TABLE <schema>.eventlog_outbox DROP CONSTRAINT %I', old);
END LOOP;
ALTER TABLE <schema>.eventlog_outbox ALTER topic TYPE <schema>.eventlog_outbox_topic, ALTER headers TYPE <schema>.eventlog_outbox_headers,
  ALTER timestamp TYPE <schema>.eventlog_outbox_moment;
-- From now on ids are numbers, too, so they go on above those that rows have.
PERFORM setval(ids, greatest(nextval(ids), (SELECT max(commit_number) FROM <schema>.eventlog_outbox)))
FROM pg_get_serial_sequence('<schema>.eventlog_outbox', 'id') AS ids;
CREATE UNIQUE INDEX ON <schema>.eventlog_outbox (coalesce(commit_number, id), id);
BEGIN
  DROP SEQUENCE IF EXISTS <schema>.eventlog_outbox_commits;
  EXECUTE format('ALTER SEQUENCE %s RENAME TO %I', pg_get_serial_sequence('<schema>.eventlog_outbox', 'id'),
                 'eventlog_outbox_commits');
EXCEPTION WHEN dependent_objects_still_exist THEN  -- it is that of a table that was renamed
END;
END IF;
EXECUTE format($function$
CREATE OR REPLACE FUNCTION <schema>.eventlog_outbox_number() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
#variable_conflict use_variable
DECLARE
  given pg_catalog.text := pg_catalog.current_setting('eventlog.<setting>.eventlog_outbox', true);
  number bigint;
BEGIN
  IF given OPERATOR(pg_catalog.<>) '' THEN
    number := given;
  ELSIF pg_catalog.pg_sequence_last_value(%1$L) OPERATOR(pg_catalog.=) NEW.id THEN
    given := pg_catalog.set_config('eventlog.<setting>.eventlog_outbox', NEW.id::pg_catalog.text, true);
    RETURN NULL;
  ELSE
    number := pg_catalog.nextval(%1$L);
    given := pg_catalog.set_config('eventlog.<setting>.eventlog_outbox', number::pg_catalog.text, true);
  END IF;
  UPDATE <schema>.eventlog_outbox SET commit_number = number WHERE ctid OPERATOR(pg_catalog.=) NEW.ctid;
  IF NOT FOUND THEN  -- the transaction has changed it since
    UPDATE <schema>.eventlog_outbox SET commit_number = number WHERE id OPERATOR(pg_catalog.=) NEW.id;
  END IF;
  RETURN NULL;
END $$
$function$, pg_get_serial_sequence('<schema>.eventlog_outbox', 'id'));
CREATE SEQUENCE IF NOT EXISTS <schema>.eventlog_outbox_batches MINVALUE 0 START 0;
REVOKE ALL ON FUNCTION <schema>.eventlog_outbox_number FROM PUBLIC;
DROP TRIGGER IF EXISTS number_at_commit ON <schema>.eventlog_outbox;
CREATE CONSTRAINT TRIGGER number_at_commit AFTER INSERT ON <schema>.eventlog_outbox
  DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION <schema>.eventlog_outbox_number();
END $outbox$ $sql$,
  '<setting>', regexp_replace(home, '[^a-z0-9_]', '_', 'g')), '<schema>', home);
END $schema$;
